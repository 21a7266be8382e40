/** Volumes are not bound or cannot be expanded. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const storageNotReady: Alert = {
  name: 'QuorateStorageNotReady',
  severity: 'warning',
  for: '15m',
  expr: (labels) => `${condition('StorageReady', 'False', labels)} == 1`,
  summary: 'Volumes of {{ $labels.namespace }}/{{ $labels.name }} are not ready',
  description: 'A volume is not bound, cannot be expanded, or is full. The StorageReady condition shows which one.',
};
