/** A member has detected corruption in its own data. */
import { MEMBER_LABELS } from '../../labels.ts';
import { series } from '../series.ts';
import type { Alert } from '../types.ts';

export const memberDamaged: Alert = {
  name: 'QuorateMemberDamaged',
  severity: 'critical',
  for: '1m',
  expr: (labels) => `max by (${MEMBER_LABELS}) (${series('quorate_parked', labels, 'reason="Damaged"')}) == 1`,
  summary:
    '{{ $labels.pod }} of {{ $labels.namespace }}/{{ $labels.quorate_dev_cluster }} has detected data corruption',
  description:
    'Data read from disk does not match what was written, and the member has stopped participating. The ' +
    'operator replaces it if the other members have quorum. The volume or the memory of the node may be ' +
    'faulty, which can affect other members on it.',
};
