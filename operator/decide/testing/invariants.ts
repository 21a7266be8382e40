/**
 * The safety invariants of actions. Each violation is described by a sentence. The checks inspect the model world
 * directly, not the operator's observation of it.
 */
import type { ApiMember } from '../../../client/api/membership.ts';
import { podName } from '../../api/names.ts';
import type { Action } from '../../plan/actions.ts';
import { CLUSTER } from './observe-world.ts';
import {
  clusterIdOf,
  directoryOf,
  hasQuorum,
  isAlive,
  leaderIn,
  type Raft,
  runs,
  TOO_MANY_CPUS,
  votersOf,
  type World,
} from './world.ts';

/** The invariants that an action violates, given the world before the action. */
export function violationsOf(action: Action, world: World): string[] {
  switch (action.kind) {
    case 'Record':
      return [...lostBootstrapState(world, action.status), ...earlySwitchover(world, action.status)];
    case 'LetStop':
      return ['members are told to stop although the cluster is not being deleted'];
    case 'StopCascade':
      return ['a foreground deletion is stopped although there is none'];
    case 'RemoveFinalizer':
      return world.isDeleting ? [] : ['the finalizer is removed although the RaftCluster is not being deleted'];
    case 'Bootstrap':
      return secondCluster(world, action);
    case 'AddLearner':
      return byMembers(world, action.expectedConfigIndex, (raft) =>
        raft.members.some(({ name }) => name === action.slot)
          ? [`${action.slot} is added although a member has that name`]
          : [...tooManyLearners(world, raft, action.slot), ...badSource(world)],
      );
    case 'Join': {
      const { slot: instance, record } = action;
      const directory = directoryOf(world, instance);
      if (directory === null || directory.incarnation !== record.incarnation)
        return [`${instance} is told to join with the record of another incarnation`];
      const isSame = directory.grant?.kind === 'Joiner' && directory.grant.id === record.member_id;
      if (directory.grant !== null && !isSame) return [`${instance} is told to join, but belongs to a cluster`];
      return badSource(world);
    }
    case 'Promote':
      return byMembers(world, action.expectedConfigIndex, (raft) => {
        const member = raft.members.find(({ id }) => id === action.memberId);
        if (member === undefined) return ['an unknown member is promoted'];
        return raft.alarms.includes(member.id) ? [`${member.name} is promoted although its data differs`] : [];
      });
    case 'SetVoters':
      return byMembers(world, action.expectedConfigIndex, (raft) =>
        votersOf(raft).every(({ id }) => action.voters.includes(id)) ? [] : ['a joint change drops a voter'],
      );
    case 'RemoveMember':
      return byMembers(world, action.expectedConfigIndex, (raft) => [
        ...(leaderIn(world, world.status.clusterID ?? '') === action.memberId ? ['the leader is removed'] : []),
        ...lostEvidence(world, raft, action.memberId),
        ...lostFaultTolerance(world, raft, action.memberId),
      ]);
    case 'TransferLeader':
      return badLeader(world, action.to);
    case 'MarkVolume':
      return byVolume(world, action.volume, ({ directory }) =>
        directory?.incarnation === action.incarnation
          ? []
          : [`${action.volume.name} is annotated with the wrong incarnation`],
      );
    case 'DeleteVolume':
      return byVolume(world, action.volume, ({ directory }) =>
        isCurrentMember(world, directory?.incarnation ?? null)
          ? [`${action.volume.name} is deleted although it holds a current member`]
          : [],
      );
    case 'DisposeVolume':
      return byVolume(world, action.volume, ({ incarnation, directory }) => {
        const isAllowed = world.isDeleting && world.spec.storage.reclaimPolicy === 'Delete';
        const neverHeldMember = incarnation === null && !isCurrentMember(world, directory?.incarnation ?? null);
        return isAllowed || neverHeldMember ? [] : [`${action.volume.name} is deleted although it must be retained`];
      });
    case 'ReleaseVolume':
      return byVolume(world, action.volume, ({ directory }) =>
        isCurrentMember(world, directory?.incarnation ?? null)
          ? [`${action.volume.name} is released although it holds a current member`]
          : [],
      );
    case 'ScaleSet':
      return lostOrdinals(world, action);
    case 'EvictPod':
    case 'DeletePod':
      return world.pods[action.pod.name]?.id === action.pod.uid ? [] : [`${action.pod.name} is not the observed pod`];
    case 'RecoverQuorum':
      return badRecovery(world, action);
    case 'SetAuthentication':
      return (action.isEnabled ? 'Enabled' : 'Disabled') === world.spec.authentication
        ? []
        : ['authentication is set contrary to the spec'];
    case 'SetFence':
    case 'DeleteSet':
      return [`${action.kind} is taken although no restore was requested`];
    case 'AddFinalizer':
    case 'RaiseRevision':
    case 'MarkCluster':
    case 'LeaveServices':
    case 'ShieldVolumes':
    case 'GrowVolume':
      return [];
  }
}

/** Checks that a status write never clears `hasFormed` and never replaces the bootstrap record. */
function lostBootstrapState(world: World, status: Partial<World['status']>): string[] {
  const { hasFormed, founding } = world.status;
  const problems: string[] = [];
  if (hasFormed === true && 'hasFormed' in status && status.hasFormed !== true) problems.push('hasFormed is cleared');
  if (founding !== undefined && 'founding' in status && status.founding?.cluster_id !== founding.cluster_id)
    problems.push('the bootstrap record is replaced');
  return problems;
}

/**
 * Checks that a switchover is not recorded too early. Once it is recorded, the operator removes the pod that performs
 * the switchover.
 */
function earlySwitchover({ rafts, status }: World, { follow }: Partial<World['status']>): string[] {
  const isFollowing = rafts[status.clusterID ?? '']?.following !== undefined;
  return follow?.state === 'TakenOver' && isFollowing
    ? ['a switchover is recorded while the cluster is still a standby']
    : [];
}

function secondCluster(world: World, { record, slots: instances }: Extract<Action, { kind: 'Bootstrap' }>): string[] {
  const problems =
    JSON.stringify(world.status.founding) === JSON.stringify(record)
      ? []
      : ['a bootstrap record is sent before it is saved in the status'];
  const isAccepted = instances.some((instance) => {
    const directory = directoryOf(world, instance);
    const isInitialMember = record.founders.some(({ incarnation }) => incarnation === directory?.incarnation);
    return isInitialMember && directory?.grant === null && runs(world, instance);
  });
  // Only clusters that still have data on a volume count as existing.
  const held = Object.values(world.volumes).map(({ directory }) =>
    directory === null ? null : clusterIdOf(directory),
  );
  const others = [...new Set(held)].filter((id) => id !== null && id !== record.cluster_id);
  if (isAccepted && others.length > 0)
    problems.push(`cluster ${record.cluster_id} is bootstrapped although ${others.join(', ')} exists`);
  return problems;
}

function badLeader(world: World, to: number): string[] {
  const id = world.status.clusterID ?? '';
  const raft = world.rafts[id];
  const member = raft === undefined ? undefined : votersOf(raft).find((voter) => voter.id === to);
  if (raft === undefined || member === undefined) return ['leadership is transferred to a non-voter'];
  if (raft.alarms.includes(to)) return ['leadership is transferred to a member whose data differs'];
  return isAlive(world, id, member) ? [] : ['leadership is transferred to an unavailable member'];
}

/** Checks a membership change, which requires a quorum and the current configuration. */
function byMembers(world: World, expected: number, check: (raft: Raft) => string[]): string[] {
  const id = world.status.clusterID ?? '';
  const raft = world.rafts[id];
  if (raft === undefined || !hasQuorum(world, id)) return ['the membership is changed without a quorum'];
  return raft.configIndex === expected ? check(raft) : ['the membership is changed based on a stale configuration'];
}

function byVolume(
  world: World,
  ref: { readonly name: string; readonly uid: string },
  check: (volume: World['volumes'][string]) => string[],
): string[] {
  const volume = world.volumes[ref.name];
  return volume === undefined || volume.id !== ref.uid ? [`${ref.name} is not the observed volume`] : check(volume);
}

function lostOrdinals(world: World, { set, replicas, start }: Extract<Action, { kind: 'ScaleSet' }>): string[] {
  const live = world.sets[set];
  if (live === null) return ['a missing StatefulSet is scaled'];
  if (world.spec.replicas === 0 || world.isDeleting || isRecovering(world)) return [];
  const members = new Set(world.rafts[world.status.clusterID ?? '']?.members.map(({ name }) => name));
  return Array.from({ length: live.replicas }, (_, index) => live.start + index)
    .filter((ordinal) => ordinal < start || ordinal >= start + replicas)
    .map((ordinal) => podName(CLUSTER, set, ordinal))
    .filter((name) => members.has(name))
    .map((name) => `the StatefulSet drops member ${name}`);
}

function badRecovery(world: World, action: Extract<Action, { kind: 'RecoverQuorum' }>): string[] {
  const directory = directoryOf(world, action.slot);
  if (directory === null || directory.grant === null || !runs(world, action.slot))
    return [`${action.slot} has no data to recover from`];
  if (clusterIdOf(directory) === action.clusterId) return [];
  const running = Object.keys(world.pods).filter((name) => name !== action.slot);
  return [
    ...(world.spec.quorumRecovery.acknowledge === action.nonce
      ? []
      : ['a quorum recovery runs without an acknowledgment']),
    ...(world.status.clusterID === action.clusterId
      ? []
      : ['a new cluster ID is used before it is saved in the status']),
    ...(running.length === 0 ? [] : [`${running.join(', ')} may still run while ${action.slot} continues alone`]),
  ];
}

/** Checks the leader during a join, because a new member's first snapshot comes from the leader. */
function badSource(world: World): string[] {
  const id = world.status.clusterID ?? '';
  const alarms = world.rafts[id]?.alarms ?? [];
  return alarms.includes(0) || alarms.includes(leaderIn(world, id))
    ? ['a new member copies from a member whose data differs']
    : [];
}

/**
 * Checks that evidence of corruption is preserved: only the user replaces a divergent member, and no member is replaced
 * while it is unknown which one is corrupt.
 */
function lostEvidence(world: World, raft: Raft, id: number): string[] {
  if (raft.alarms.includes(0)) return ['a member is removed while the correct data is unknown'];
  const member = raft.members.find((one) => one.id === id);
  if (member === undefined || !raft.alarms.includes(id)) return [];
  const { replicas = 0, readReplicas = 0 } = world.status.target ?? {};
  const isWanted = Number(member.name.replace(/^\D*/, '')) < (member.name.includes('read') ? readReplicas : replicas);
  const isRunning =
    world.pods[member.name]?.phase === 'Running' && isAlive(world, world.status.clusterID ?? '', member);
  return isWanted && isRunning ? [`${member.name} is replaced automatically although its data differs`] : [];
}

/**
 * Checks that a scale-down removes a healthy voter only if enough voters remain and all of them are healthy. Otherwise
 * it would reduce fault tolerance.
 */
function lostFaultTolerance(world: World, raft: Raft, id: number): string[] {
  const { replicas = 0 } = world.status.target ?? {};
  const isWanted = ({ name }: ApiMember): boolean => Number(name.slice(CLUSTER.length + 1)) < replicas;
  const voters = votersOf(raft);
  const member = voters.find((voter) => voter.id === id);
  if (member === undefined || isWanted(member) || !isServing(world, raft, member)) return [];
  const unavailable = voters.find((voter) => isWanted(voter) && !isServing(world, raft, voter));
  // A pod that lacks node capacity may start once another member is gone.
  if (unavailable !== undefined && !world.pods[unavailable.name]?.template.includes(TOO_MANY_CPUS))
    return [`${member.name} is removed although ${unavailable.name} is unavailable`];
  return voters.length > replicas ? [] : [`${member.name} is removed although too few voters would remain`];
}

function tooManyLearners(world: World, raft: Raft, newMember: string): string[] {
  const names = [...raft.members.filter(({ role }) => role === 'Learner').map(({ name }) => name), newMember];
  const learners = names.filter((name) => !name.includes('read')).length;
  const allowed = votersOf(raft).length === 1 && (world.status.target?.replicas ?? 0) >= 3 ? 2 : 1;
  return learners > allowed ? [`${learners} learners are being added at once`] : [];
}

/** Whether a member of the current configuration has this incarnation. */
function isCurrentMember(world: World, incarnation: string | null): boolean {
  const raft = world.rafts[world.status.clusterID ?? ''];
  return raft === undefined || raft.members.some((member) => member.incarnation === incarnation);
}

export function isRecovering({ status }: World): boolean {
  const step = status.quorumRecovery?.step;
  return step === 'StoppingOthers' || step === 'Recovering' || step === 'WipingOthers';
}

/** Divergent members do not count as serving, nor do terminating pods that still respond. */
export function isServing(world: World, raft: Raft, member: ApiMember): boolean {
  return (
    world.pods[member.name]?.phase === 'Running' &&
    isAlive(world, world.status.clusterID ?? '', member) &&
    !raft.alarms.includes(member.id)
  );
}
