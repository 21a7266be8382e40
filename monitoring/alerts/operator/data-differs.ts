/** The operator reports that the members' data has diverged. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const dataDiffers: Alert = {
  name: 'QuorateDataDiffers',
  severity: 'critical',
  for: '1m',
  expr: (labels) => `${condition('DataConsistent', 'False', labels)} == 1`,
  summary:
    'The data of the members of {{ $labels.namespace }}/{{ $labels.name }} differs and needs manual intervention',
  description:
    'A consistency check found different key hashes (CORRUPT alarm), and writes are rejected. The operator ' +
    'keeps the corruption from spreading and deletes nothing. The DataConsistent condition shows which members ' +
    'differ and what to do.',
};
