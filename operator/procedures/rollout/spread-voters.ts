/**
 * Moves one voter off a node whose failure would lose quorum, once another node could run the voter. The scheduler
 * chooses the destination and prefers nodes without a member. If those nodes lack capacity, the pod returns to the same
 * node. The operator then does not try the same candidate nodes again for a day.
 */

import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instanceNamed,
  instancesOf,
  isoTime,
} from '../../view/cluster-view.ts';
import { type Outcome, type Rule, record, skip } from '../rule.ts';
import { restart } from './restart.ts';

/** How long all voters must have been ready before one is moved, because a node-by-node drain may be in progress. */
const STABLE_MS = 60_000;
const DAY_MS = 86_400_000;

export const spreadVoters: Rule<ConfiguredView> = (view) => {
  const { criticalNode } = view.observed;
  if (criticalNode === null || view.spec.updateStrategy.type === 'Manual' || !isStable(view)) return skip;
  // Without the StatefulSet, an evicted pod would not be recreated.
  if (view.sets.Voters === null) return skip;
  const { lastMove } = view.status;
  const moving = lastMove === undefined ? null : instanceNamed(view, lastMove.name);
  const canMove = moving !== null && (criticalNode.candidateNodes[moving.name] ?? []).length > 0;
  if (canMove && moving.pod?.uid === lastMove?.podUID && criticalNode.voters.includes(moving.name)) {
    return restart(view, moving, `losing node ${criticalNode.name} would lose quorum`);
  }
  return begin(view, criticalNode);
};

function begin(
  view: ClusterView,
  { name: node, voters, candidateNodes }: NonNullable<ClusterView['observed']['criticalNode']>,
): Outcome {
  const { lastMove } = view.status;
  const isRecent = lastMove !== undefined && view.nowMs - Date.parse(lastMove.at) < DAY_MS;
  const tried = isRecent ? lastMove.nodes : [];
  const movable = voters
    .map((name) => instanceNamed(view, name))
    .filter(
      (instance): instance is Instance =>
        instance !== null && (candidateNodes[instance.name] ?? []).some((one) => !tried.includes(one)),
    );
  // Prefer to move a follower, which avoids a leader change.
  const next = movable.find(({ name }) => name !== view.leader?.name) ?? movable[0];
  if (next === undefined || next.pod === null) return skip;
  const nodes = [...new Set([...tried, ...(candidateNodes[next.name] ?? [])])];
  const message =
    `${voters.join(', ')} run on node ${node}, whose loss would lose quorum: moving ${next.name} to ` +
    `${(candidateNodes[next.name] ?? []).join(' or ')} if there is capacity`;
  const move = { name: next.name, podUID: next.pod.uid, nodes, at: isoTime(view.nowMs) };
  return record({ lastMove: move }, 'Normal', 'Spreading', message, next.name);
}

/** Whether all voters have been in their desired state for a while. */
function isStable(view: ClusterView): boolean {
  // Ignore ordinals that have only a volume, which was retained after a scale-down.
  const voters = instancesOf(view, 'Voters').filter(({ isWanted, member }) => isWanted || member !== null);
  return (
    view.voters.length === view.target.Voters &&
    view.status.replacing === undefined &&
    view.status.rollout?.trial === undefined &&
    voters.every(
      ({ isHealthy, isWanted, pod }) =>
        isHealthy && isWanted && pod?.isReady === true && view.nowMs - (pod.readyChangedMs ?? view.nowMs) >= STABLE_MS,
    )
  );
}
