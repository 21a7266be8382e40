/** A cluster is blocking a node drain. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const drainBlocked: Alert = {
  name: 'QuorateDrainBlocked',
  severity: 'warning',
  for: '30m',
  expr: (labels) => `${condition('DrainBlocked', 'True', labels)} == 1`,
  summary: '{{ $labels.namespace }}/{{ $labels.name }} has blocked a node drain for 30 minutes',
  description:
    'Evicting the pod would break quorum. The DrainBlocked condition shows the pod, the node, and the members ' +
    'that are not ready.',
};
