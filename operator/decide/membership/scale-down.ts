/**
 * Removes one surplus member, highest ordinal first. A leader first transfers leadership. Later rules (`sizeSets`,
 * `disposeVolumes`) remove the member's pod and volume, once a linearizable read confirms that the member is gone.
 *
 * An unavailable member is removed first: while it counts toward quorum, removing any other member may be unsafe.
 *
 * A healthy member is removed only when the remaining ones are healthy. For example, five members with one down
 * tolerate one more failure, but three members with one down tolerate none. The exception is a remaining member whose
 * pod is unschedulable for lack of node capacity. That pod could wait forever, so the operator removes a healthy member
 * to free capacity.
 */
import assert from 'node:assert/strict';
import type { ApiMember } from '../../../client/types.ts';
import { action, firstOf, note, type Outcome, type Rule, record, skip } from '../rule.ts';
import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instancesOf,
  isoTime,
  removalBlocker,
  setNames,
} from '../view/cluster-view.ts';
import { lostForMs } from '../view/lost-members.ts';
import { lacksCapacity } from '../view/pod-diagnosis.ts';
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
      const victim = surplus.sort((a, b) => Number(a.isHealthy) - Number(b.isHealthy) || b.ordinal - a.ordinal)[0];
      return victim === undefined ? skip : remove(view, victim);
    }),
  );

function remove(view: ConfiguredView, victim: Instance): Outcome {
  const { configuration, leader } = view;
  const { member, name } = victim;
  if (member === null) return skip;
  assert(view.target.Voters > 0, 'a cluster is never scaled down to no voters');
  const blocker = removalBlocker(view, member) ?? (victim.isHealthy ? scaleDownBlocker(view, member) : null);
  if (blocker !== null) return note(`${name} is not removed yet: ${blocker}`);
  if (leader?.name === name && member.role === 'Voter')
    return transferLeadership(view, victim, 'the cluster is scaling down');
  const leaving = leaveServices(view, victim, member);
  if (leaving !== null) return leaving;
  return action(
    {
      kind: 'RemoveMember',
      memberId: member.id,
      name,
      incarnation: member.incarnation,
      expectedConfigIndex: configuration.config_index,
    },
    name,
    'the cluster is scaling down',
  );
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

/**
 * Why a healthy member must not be removed yet; null if at least the target number of voters would remain, and each of
 * them is healthy or waiting for node capacity.
 */
function scaleDownBlocker(view: ClusterView, { role }: ApiMember): string | null {
  if (role !== 'Voter') return null;
  const remaining = instancesOf(view, 'Voters').filter(({ isWanted }) => isWanted);
  const unavailable = remaining.find(
    (instance) => instance.member?.role === 'Voter' && !instance.isHealthy && !isCapacityNeeded(view, instance),
  );
  if (unavailable !== undefined) return `the remaining voter ${unavailable.name} must be healthy first`;
  const left = view.voters.length - 1;
  return left >= view.target.Voters ? null : `only ${left} of the desired ${view.target.Voters} voters would remain`;
}

/**
 * Whether the pod has lacked node capacity for longer than `notReadyAfterSeconds`, and no other pod is about to free
 * capacity. The delay gives an autoscaler time to add a node.
 */
function isCapacityNeeded(view: ClusterView, { name, pod }: Instance): boolean {
  const isCapacityComing = view.instances.some(
    (instance) => !instance.isWanted && instance.member === null && instance.pod !== null,
  );
  const lostTimeoutMs = view.spec.healing.notReadyAfterSeconds * 1000;
  return pod !== null && lacksCapacity(pod) && (lostForMs(view, name) ?? 0) >= lostTimeoutMs && !isCapacityComing;
}
