/**
 * Removes one member when there are more than wanted, the highest ordinal first: leadership moves away, then the member
 * goes. Its ordinal and its volume go only once a linearizable read has shown that it is gone (sizeSets,
 * disposeVolumes).
 *
 * A member that is away goes before all others: while it counts, the others could be too few to let any go. A healthy
 * one waits until those that stay are healthy: a cluster of five that tolerates one more failure must not become one of
 * three that tolerates none. Only for one that no node takes it makes room, since that one could wait for ever.
 */
import assert from 'node:assert/strict';
import type { ApiMember } from '../../client/types.ts';
import {
  type ClusterView,
  type ConfiguredView,
  type Instance,
  instancesOf,
  isoTime,
  objectionToRemoval,
  setNames,
} from './cluster-view.ts';
import { lostForMs } from './lost-members.ts';
import { lacksCapacity } from './pod-diagnosis.ts';
import { action, firstOf, note, type Outcome, type Rule, record, skip } from './rule.ts';
import { transferLeadership } from './transfer-leadership.ts';

/**
 * How long a member is given to leave the Services. A kubelet notices within four seconds that it is not ready; one
 * that has not by now does not look.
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
  const objection = objectionToRemoval(view, member) ?? (victim.isHealthy ? objectionToFewer(view, member) : null);
  if (objection !== null) return note(`${name} is not removed yet: ${objection}`);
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
 * Takes a member out of the Services before it is removed, because otherwise the clients that it still gets would be
 * left without an answer. Null once no Service sends clients to it, or it was told for long enough.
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
 * Why a healthy member must not be removed yet; null when the voters that stay are all healthy or wait for room, and as
 * many as there shall be.
 */
function objectionToFewer(view: ClusterView, { role }: ApiMember): string | null {
  if (role !== 'Voter') return null;
  const staying = instancesOf(view, 'Voters').filter(({ isWanted }) => isWanted);
  const away = staying.find(
    (instance) => instance.member?.role === 'Voter' && !instance.isHealthy && !isCapacityNeeded(view, instance),
  );
  if (away !== undefined) return `the remaining voter ${away.name} must be healthy first`;
  const left = view.voters.length - 1;
  return left >= view.target.Voters ? null : `only ${left} of the desired ${view.target.Voters} voters would remain`;
}

/**
 * Whether no node has had room for the pod for as long as a member may be away, and no pod is about to make room already. Until then
 * a new node may come, of an autoscaler for instance.
 */
function isCapacityNeeded(view: ClusterView, { name, pod }: Instance): boolean {
  const isCapacityComing = view.instances.some(
    (instance) => !instance.isWanted && instance.member === null && instance.pod !== null,
  );
  const lostTimeoutMs = view.spec.healing.notReadyAfterSeconds * 1000;
  return pod !== null && lacksCapacity(pod) && (lostForMs(view, name) ?? 0) >= lostTimeoutMs && !isCapacityComing;
}
