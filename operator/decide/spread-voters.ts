/**
 * Moves one voter off a node with which the quorum would go, once another node could take it. Where it then runs is the
 * scheduler's choice, which prefers nodes without another member. If it chooses the same node again, for want of room
 * elsewhere, those nodes are not hoped for a second time on that day.
 */
import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instanceNamed,
  instancesOf,
  isoTime,
} from './cluster-view.ts';
import { restart } from './rolling-update.ts';
import { type Outcome, type Rule, record, skip } from './rule.ts';

/** For how long all voters must have been ready before one is moved: whoever drains node after node is not done yet. */
const CALM_MS = 60_000;
const DAY_MS = 86_400_000;

export const spreadVoters: Rule<ConfiguredView> = (view) => {
  const { criticalNode } = view.observed;
  if (criticalNode === null || view.spec.updateStrategy.type === 'Manual' || !isCalm(view)) return skip;
  // Without the StatefulSet, an evicted pod would not be recreated.
  if (view.sets.Voters === null) return skip;
  const { lastMove } = view.status;
  const moving = lastMove === undefined ? null : instanceNamed(view, lastMove.name);
  const canMove = moving !== null && (criticalNode.ways[moving.name] ?? []).length > 0;
  if (canMove && moving.pod?.uid === lastMove?.podUID && criticalNode.voters.includes(moving.name)) {
    return restart(view, moving, `losing node ${criticalNode.name} would lose quorum`);
  }
  return begin(view, criticalNode);
};

function begin(
  view: ClusterView,
  { name: node, voters, ways }: NonNullable<ClusterView['observed']['criticalNode']>,
): Outcome {
  const { lastMove } = view.status;
  const isRecent = lastMove !== undefined && view.nowMs - Date.parse(lastMove.at) < DAY_MS;
  const tried = isRecent ? lastMove.nodes : [];
  const movable = voters
    .map((name) => instanceNamed(view, name))
    .filter(
      (instance): instance is Instance =>
        instance !== null && (ways[instance.name] ?? []).some((one) => !tried.includes(one)),
    );
  // A follower is moved if one can go: then leadership stays where it is.
  const next = movable.find(({ name }) => name !== view.leader?.name) ?? movable[0];
  if (next === undefined || next.pod === null) return skip;
  const nodes = [...new Set([...tried, ...(ways[next.name] ?? [])])];
  const message =
    `${voters.join(', ')} run on node ${node}, whose loss would lose quorum: moving ${next.name} to ` +
    `${(ways[next.name] ?? []).join(' or ')} if there is capacity`;
  const move = { name: next.name, podUID: next.pod.uid, nodes, at: isoTime(view.nowMs) };
  return record({ lastMove: move }, 'Normal', 'Spreading', message, next.name);
}

/** Whether all voters are as they shall be, and have been for a while. */
function isCalm(view: ClusterView): boolean {
  // A place may have only a volume that is kept after its member was scaled away.
  const voters = instancesOf(view, 'Voters').filter(({ isWanted, member }) => isWanted || member !== null);
  return (
    view.voters.length === view.target.Voters &&
    view.status.replacing === undefined &&
    voters.every(
      ({ isHealthy, isWanted, pod }) =>
        isHealthy && isWanted && pod?.isReady === true && view.nowMs - (pod.readyChangedMs ?? view.nowMs) >= CALM_MS,
    )
  );
}
