/**
 * `status.members`: one entry per StatefulSet ordinal that has a pod, a volume or a member. A scaled-down ordinal that
 * has only a terminating volume gets no entry. Values that change with every store write are omitted, because every
 * status change notifies all watchers.
 */

import type { ApiMember } from '../../client/api/membership.ts';
import type { MemberStatus, RaftClusterStatus } from '../api/types.ts';
import { type ClusterView, type Instance, isoTime } from '../view/cluster-view.ts';
import { trackNoContact } from '../view/dead-node.ts';
import { isLost } from '../view/lost-members.ts';
import { snapshotSeenMs } from '../view/snapshot-transfer.ts';
import { notReadyReason } from '../view/status-reasons.ts';

export function memberStatuses(view: ClusterView, previous: RaftClusterStatus): readonly MemberStatus[] {
  return view.instances
    .filter(
      ({ isWanted, pod, volume, member }) =>
        pod !== null || member !== null || (volume !== null && (isWanted || !volume.isTerminating)),
    )
    .map((instance) =>
      statusOfInstance(
        view,
        instance,
        previous.members?.find(({ name }) => name === instance.name),
      ),
    );
}

function statusOfInstance(view: ClusterView, instance: Instance, before: MemberStatus | undefined): MemberStatus {
  const { name, pod, volume, reported } = instance;
  // If the Raft configuration could not be read, use the member list that this member reports.
  const member = instance.member ?? (view.configuration === null ? memberIn(reported?.members, name) : null);
  const incarnation = instance.incarnation ?? member?.incarnation;
  const memberId = member?.id ?? reported?.member_id ?? volume?.memberId ?? undefined;
  const version = reported?.version ?? (pod === null ? undefined : before?.version);
  // The readiness probe takes some seconds to notice that a member has parked.
  const ready = pod?.isReady === true && pod.deletionDueMs === null && reported?.state !== 'Parked';
  const reason = ready ? undefined : notReadyReason(instance);
  const noContact = trackNoContact(view, instance);
  const snapshotMs = ready ? 0 : snapshotSeenMs(view, instance);
  return {
    name,
    role: roleOf(view, instance, member, before),
    ready,
    ...(memberId === undefined ? {} : { memberID: String(memberId) }),
    ...(incarnation === undefined ? {} : { incarnation }),
    ...(version === undefined ? {} : { version }),
    ...(pod?.node == null ? {} : { node: pod.node.name }),
    ...(pod?.node?.zone == null ? {} : { zone: pod.node.zone }),
    ...(reason === undefined ? {} : { reason }),
    ...since('lostSince', isLost(view, instance), view, before),
    ...since('diskLostSince', volume?.disk.kind === 'InNode' && volume.disk.isNodeGone, view, before),
    ...(noContact && { noContact }),
    ...(snapshotMs > 0 && { snapshotSeenAt: isoTime(snapshotMs) }),
  };
}

function memberIn(members: readonly ApiMember[] | undefined, name: string): ApiMember | null {
  return members?.find((member) => member.name === name) ?? null;
}

function roleOf(
  { leader, configuration }: ClusterView,
  { name, reported }: Instance,
  member: ApiMember | null,
  before: MemberStatus | undefined,
): MemberStatus['role'] {
  if (leader?.name === name) return 'Leader';
  if (member !== null) return member.role === 'Learner' ? 'Learner' : 'Follower';
  // If the configuration could not be read, keep the previous role, but report a former leader as a follower. A voter
  // that lost its data must still count as a voter, or a quorum loss could not be detected.
  if (configuration !== null || before === undefined || reported?.reason === 'Removed') return 'None';
  return before.role === 'Leader' ? 'Follower' : before.role;
}

/** The time at which the member's loss, or that of its disk, was first observed. Omitted while `isSo` is false. */
function since<Field extends 'lostSince' | 'diskLostSince'>(
  field: Field,
  isSo: boolean,
  { nowMs }: ClusterView,
  before: MemberStatus | undefined,
): Pick<MemberStatus, Field> {
  return (isSo ? { [field]: before?.[field] ?? new Date(nowMs).toISOString() } : {}) as Pick<MemberStatus, Field>;
}
