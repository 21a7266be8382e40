/** A rollout is not completing. */
import { condition } from '../conditions.ts';
import type { Alert } from '../types.ts';

export const rolloutStuck: Alert = {
  name: 'QuorateRolloutStuck',
  severity: 'warning',
  for: '1h',
  expr: (labels) => `${condition('MembersUpToDate', 'False', labels, ['WaitsForTurn', 'WaitsForWindow'])} == 1`,
  summary: 'Members of {{ $labels.namespace }}/{{ $labels.name }} have been outdated for an hour',
  description:
    'A new image or setting has not reached all members. If one member fails to start with it, the rollout ' +
    'stops and the other members keep serving.',
};
