/** Reports the members that serve, but that the operator cannot reach, and moves the leadership away from them. */

import type { ConfiguredView } from '../../view/cluster-view.ts';
import { describeUnreachable, isReadyButUnreachable, unreachableAdvice } from '../../view/connectivity.ts';
import { lostForMs, lostTimeoutMs } from '../../view/lost-members.ts';
import { transferLeadership } from '../membership/transfer-leadership.ts';
import { externalBlocker, firstOf, LATER_MS, type Outcome, type Rule, skip } from '../rule.ts';

export const unreachableMembers: Rule<ConfiguredView> = (view) => {
  const unreachable = view.instances.filter((instance) => instance.isMember && isReadyButUnreachable(instance));
  if (unreachable.length === 0) return skip;
  const blockers = [describeUnreachable(unreachable), ...unreachableAdvice(unreachable)];
  return firstOf([...blockers.map((blocker) => externalBlocker(blocker, LATER_MS)), moveLeadership(view)]);
};

/** Only the leader reports the followers' progress, which promotions and rollouts depend on. */
function moveLeadership(view: ConfiguredView): Outcome {
  const { leader, spec } = view;
  if (leader === null || !isReadyButUnreachable(leader) || spec.healing.mode === 'Disabled') return skip;
  const isDue = (lostForMs(view, leader.name) ?? 0) >= lostTimeoutMs(view, leader);
  return isDue ? transferLeadership(view, leader, describeUnreachable([leader])) : skip;
}
