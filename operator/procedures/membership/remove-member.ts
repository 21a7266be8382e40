import type { ApiMember } from '../../../client/api/membership.ts';
import type { ConfiguredView } from '../../view/cluster-view.ts';
import { action, type Outcome } from '../rule.ts';

/** @param first the step that must precede the removal; null if there is none */
export function removeMember(
  { configuration }: ConfiguredView,
  { id: memberId, name, incarnation }: ApiMember,
  reason: string,
  first: Outcome | null = null,
): Outcome {
  const expectedConfigIndex = configuration.config_index;
  return action({ kind: 'RemoveMember', memberId, name, incarnation, expectedConfigIndex }, name, reason, first);
}
