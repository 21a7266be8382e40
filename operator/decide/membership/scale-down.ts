/**
 * Removes one surplus member, highest ordinal first. A leader first transfers leadership. Later rules (`sizeSets`,
 * `disposeVolumes`) remove the member's pod and volume, once a linearizable read confirms that the member is gone.
 *
 * An unavailable member is removed first: while it counts toward quorum, removing any other member may be unsafe.
 * Members with terminating volumes are next.
 */
import assert from 'node:assert/strict';
import type { ApiMember } from '../../../client/types.ts';
import { action, firstOf, type Outcome, type Rule, record, skip } from '../rule.ts';
import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instancesOf,
  isoTime,
  setNames,
} from '../view/cluster-view.ts';
import { removeMember } from './remove-member.ts';
import { transferLeadership } from './transfer-leadership.ts';

/**
 * How long to wait for a member to leave the Services. A kubelet detects an unready pod within four seconds. If the pod
 * is still ready after this timeout, the kubelet is assumed not to be probing it.
 */
const LEAVING_MS = 15_000;

export const scaleDown: Rule<ConfiguredView> = (view) =>
  firstOf(
    setNames.map((set) => {
      const surplus = instancesOf(view, set).filter(({ isWanted, member }) => !isWanted && member !== null);
      const victim = surplus.sort((a, b) => rank(a) - rank(b) || b.ordinal - a.ordinal)[0];
      return victim === undefined ? skip : remove(view, victim);
    }),
  );

function rank({ isHealthy, volume }: Instance): number {
  if (!isHealthy) return 0;
  return volume?.isTerminating === true ? 1 : 2;
}

function remove(view: ConfiguredView, victim: Instance): Outcome {
  const member = victim.member!;
  const reason = 'the cluster is scaling down';
  assert(view.target.Voters > 0, 'a cluster is never scaled down to no voters');
  const isLeader = view.leader?.name === victim.name && member.role === 'Voter';
  const first = isLeader ? transferLeadership(view, victim, reason) : leaveServices(view, victim, member);
  return removeMember(view, member, reason, first);
}

/**
 * Takes a member out of the Services before removing it, so that no client request goes unanswered. Returns null once
 * no Service routes to the member or the timeout has expired.
 */
function leaveServices(view: ClusterView, { name, pod }: Instance, { incarnation }: ApiMember): Outcome | null {
  if (pod === null || !pod.isReady || pod.deletionDueMs !== null) return null;
  const { leaving } = view.status;
  if (leaving?.incarnation !== incarnation) {
    const message = `Removing ${name} from the Services before the scale-down`;
    const since = isoTime(view.nowMs);
    return record({ leaving: { name, incarnation, since } }, 'Normal', 'LeavingServices', message, name);
  }
  if (view.nowMs - Date.parse(leaving.since) >= LEAVING_MS) return null;
  return action({ kind: 'LeaveServices', slot: name }, name, 'the cluster is scaling down');
}
