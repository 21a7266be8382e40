/**
 * Removes one surplus member, highest ordinal first. A leader first transfers leadership. Later rules (`sizeSets`,
 * `disposeVolumes`) remove the member's pod and volume, once a linearizable read confirms that the member is gone.
 *
 * An unavailable member is removed first: while it counts toward quorum, removing any other member may be unsafe.
 * Members with terminating volumes are next.
 */
import assert from 'node:assert/strict';
import type { ApiMember } from '../../../client/api/membership.ts';
import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instancesOf,
  isoTime,
  setNames,
} from '../../view/cluster-view.ts';
import { action, firstOf, type Outcome, type Rule, record, skip } from '../rule.ts';
import { removeMember } from './remove-member.ts';
import { transferLeadership } from './transfer-leadership.ts';

/**
 * How long clients get to move once the pod is unready. A client can return until every node has updated its Service
 * rules, and the member then serves it for three seconds before moving it again.
 */
const MOVING_MS = 6_000;
/**
 * The limit of the whole wait. A kubelet detects an unready pod within four seconds, so the limit matters only if the
 * kubelet is not probing the pod, or if its clock is ahead.
 */
const LEAVING_MS = 20_000;
/** An older `status.leaving` is from an interrupted scale-down, and the member has accepted clients since. */
const INTERRUPTED_MS = 60_000;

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
 * Drains a member before its removal, so that no client request fails. The action repeats, because a drain expires.
 * Returns null once the clients have had time to move, or the timeout has expired.
 */
function leaveServices(view: ClusterView, { name, pod }: Instance, { incarnation }: ApiMember): Outcome | null {
  if (pod?.phase !== 'Running' || pod.deletionDueMs !== null) return null;
  if (!pod.isReady && view.nowMs - (pod.readyChangedMs ?? pod.createdMs) >= MOVING_MS) return null;
  const { leaving } = view.status;
  const waitedMs = leaving?.incarnation === incarnation ? view.nowMs - Date.parse(leaving.since) : null;
  // A new drain would replace the error of a failing removal in the status.
  const isRemovalFailing = view.observed.blocked.some(({ kind }) => kind === 'RemoveMember');
  if (waitedMs === null || (waitedMs >= INTERRUPTED_MS && !isRemovalFailing)) {
    const message = `Removing ${name} from the Services before the scale-down`;
    const since = isoTime(view.nowMs);
    return record({ leaving: { name, incarnation, since } }, 'Normal', 'LeavingServices', message, name);
  }
  if (waitedMs >= LEAVING_MS) return null;
  return action({ kind: 'LeaveServices', slot: name }, name, 'the cluster is scaling down');
}
