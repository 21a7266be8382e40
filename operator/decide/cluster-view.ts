/**
 * What one observation means: who leads, whose data is where, which pods are outdated, who takes part. The rules and the
 * status both go by this view, so that users read what the operator acts on. Nothing is kept here from one pass to the next.
 */
import type { ApiCluster, ApiMember, ApiStatus } from '../../client/types.ts';
import { parsePodName, podHost, ports, type SetName } from '../api/names.ts';
import type { RaftCluster, RaftClusterSpec, RaftClusterStatus } from '../api/types.ts';
import type { Observed, PodView, SetView, VolumeView } from '../observe/types.ts';

/** A slot, together with the member of the configuration that has its name. */
export type Instance = {
  readonly set: SetName;
  readonly ordinal: number;
  readonly name: string;
  readonly peerAddress: string;
  readonly pod: PodView | null;
  readonly volume: VolumeView | null;
  /** What the member in the pod says, for as long as it answers. */
  readonly answer: ApiStatus | null;
  /**
   * The member's status as in `answer`, but null as soon as the pod is told to stop. It may still answer for a volume
   * that the next pass will not see, so nothing may be founded on it.
   */
  readonly status: ApiStatus | null;
  readonly error: string | null;
  /** What Kubernetes warns of, where it has not started the pod, or not made it. */
  readonly warning: string | null;
  /** Whether the member is alive and still opens its data. */
  readonly isOpening: boolean;
  /** The incarnation of the data in this place, by what its member says, or else by the mark on its volume. */
  readonly incarnation: string | null;
  /** The member that has the name of this place in the configuration; its data may be elsewhere, or lost. */
  readonly member: ApiMember | null;
  /** Whether the data of that member is in this place. */
  readonly isMember: boolean;
  /**
   * Whether the pod was made from another template than the present one. A pod that is being deleted does not count as
   * outdated.
   */
  readonly isOutdated: boolean;
  /** Whether the member serves and knows a leader, and the leader (if it answers us) says that it keeps up. */
  readonly isThere: boolean;
  /** Whether the member is marked because its keys are not those of a quorum. It votes, but must pass on no data. */
  readonly differs: boolean;
  /** Whether the member is there, and its keys are those of the others, as far as is known. */
  readonly isHealthy: boolean;
  /** Whether the place's ordinal is below the size that is being reached. */
  readonly isWanted: boolean;
};

export type ClusterView = {
  readonly observed: Observed;
  readonly cluster: RaftCluster;
  readonly spec: RaftClusterSpec;
  readonly status: RaftClusterStatus;
  readonly nowMs: number;
  readonly instances: readonly Instance[];
  readonly sets: Readonly<Record<SetName, SetView | null>>;
  /** The size of each set that is being reached. */
  readonly target: Readonly<Record<SetName, number>>;
  readonly configuration: ApiCluster | null;
  readonly voters: readonly ApiMember[];
  /**
   * The leader, as the members say that know the latest term. The operator may not reach it, or it may be about to
   * stop: as long as nobody else leads, it is the leader that has to hand over, and that knows who keeps up.
   */
  readonly leader: Instance | null;
};

/**
 * The view of a cluster whose quorum has just said who its members are, by a linearizable read. Nobody may join, leave or
 * restart on any other word.
 */
export type ConfiguredView = ClusterView & { readonly configuration: ApiCluster };

export const setNames: readonly SetName[] = ['Voters', 'Readers'];

/** A learner this close to the leader's last entry is in sync; the leader refuses beyond it. */
const MAX_LAG_ENTRIES = 1_000;
/** A peer that the leader has not heard of for longer, and for several heartbeats, is away. */
const MAX_SILENCE_MS = 5_000;
const MAX_SILENT_HEARTBEATS = 5;

export function viewOf(observed: Observed): ClusterView {
  const { cluster, configuration } = observed;
  const { spec, status } = cluster;
  const target = {
    Voters: status.target?.replicas ?? spec.replicas,
    Readers: status.target?.readReplicas ?? spec.readReplicas,
  };
  const slots = [...observed.slots.map(instanceOf), ...instancesWithoutSlot(observed)];
  const leader = leaderOf(slots, configuration);
  const instances = slots.map((slot): Instance => {
    const member = configuration?.members.find(({ name }) => name === slot.name) ?? null;
    const isMember = member !== null && member.incarnation === slot.incarnation;
    const isThere = isMember && serves(slot.status) && keepsUp(member.id, answerOfLeader(leader), spec);
    const differs = observed.comparison.kind === 'Differs' && observed.comparison.members.includes(slot.name);
    return {
      ...slot,
      member,
      isMember,
      isOutdated: isOutdated(slot, observed),
      isThere,
      differs,
      isHealthy: isThere && !differs,
      isWanted: slot.ordinal < target[slot.set],
    };
  });
  return {
    observed,
    cluster,
    spec,
    status,
    nowMs: observed.nowMs,
    instances,
    sets: observed.sets,
    target,
    configuration,
    voters: configuration?.members.filter(({ role }) => role === 'Voter') ?? [],
    leader: instances.find(({ name }) => name === leader?.name) ?? null,
  };
}

export function isConfigured(view: ClusterView): view is ConfiguredView {
  return view.configuration !== null;
}

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

export function instanceNamed(view: ClusterView, name: string): Instance | null {
  return view.instances.find((instance) => instance.name === name) ?? null;
}

export function instancesOf(view: ClusterView, set: SetName): readonly Instance[] {
  return view.instances.filter((instance) => instance.set === set);
}

/** How many voters serve now, not counting this one. */
export function healthyVotersExcept(view: ClusterView, name: string | null): number {
  return view.instances.filter(
    (instance) =>
      instance.isHealthy && instance.member?.role === 'Voter' && instance.name !== name && instance.pod !== null,
  ).length;
}

/** Why the voter must not be removed; null when the cluster has a quorum of healthy voters without it. */
export function objectionToRemoval(view: ClusterView, member: ApiMember): string | null {
  if (member.role !== 'Voter') return null;
  const left = view.voters.filter(({ id }) => id !== member.id).length;
  if (left === 0) return `${member.name} is the last voter`;
  const healthy = healthyVotersExcept(view, member.name);
  if (healthy >= quorumOf(left)) return null;
  return `without ${member.name}, only ${healthy} of the remaining ${left} voters would be healthy`;
}

/** Why this voter must not restart; null when the others are a quorum meanwhile. */
export function objectionToRestart(view: ClusterView, instance: Instance): string | null {
  if (instance.member?.role !== 'Voter') return null;
  const healthy = healthyVotersExcept(view, instance.name);
  const needed = quorumOf(view.voters.length);
  // With one voter or two there is no restart without an interruption, and the user has asked for the restart.
  if (view.voters.length <= 2) {
    return healthy >= view.voters.length - 1 ? null : 'the other voter is not healthy';
  }
  return healthy >= needed ? null : `only ${healthy} of the other ${view.voters.length - 1} voters are healthy`;
}

export function holds(configuration: ApiCluster, incarnation: string): boolean {
  return configuration.members.some((member) => member.incarnation === incarnation);
}

/**
 * The status of the leader, which alone knows how far the others are. Null while it does not answer, or does not answer
 * as the leader yet.
 */
export function answerOfLeader(leader: Pick<Instance, 'answer'> | null): ApiStatus | null {
  return leader?.answer?.role === 'Leader' ? leader.answer : null;
}

/** Whether a member is the leader, or the leader says that its log is close to its own. */
export function isInSync(view: ClusterView, instance: Instance): boolean {
  const leader = answerOfLeader(view.leader);
  if (instance.member === null || instance.status?.state !== 'Member' || leader === null) return false;
  return keepsUp(instance.member.id, leader, view.spec);
}

/** Whether the member says that it holds nothing: such a member can found a cluster, or join one. */
export function isEmpty(instance: Instance): boolean {
  const { status } = instance;
  return (
    status !== null &&
    status.state === 'Parked' &&
    status.reason === 'NoData' &&
    status.cluster_id === undefined &&
    status.incarnation !== ''
  );
}

/**
 * Whether the member is empty and its volume is marked with its incarnation, so that its data can be told from any
 * other.
 */
export function isMarkedEmpty(instance: Instance): boolean {
  return (
    isEmpty(instance) &&
    instance.volume?.isTerminating === false &&
    instance.volume.incarnation === instance.incarnation
  );
}

/** The places of members that shall be voters and are still learners. */
export function pendingVoters(view: ClusterView): readonly Instance[] {
  return instancesOf(view, 'Voters').filter(({ member }) => member?.role === 'Learner');
}

/** The founding record. Where a RaftCluster that was made anew knows its cluster by volumes alone, members tell it. */
export function bootstrapRecordOf({ status, instances }: ClusterView): ClusterView['status']['founding'] {
  const told = instances.find(({ status: said }) => said?.founding?.cluster_id === status.clusterID)?.status?.founding;
  return status.founding ?? told;
}

/** The first ordinal above those of all members of the configuration in this set. */
export function endOfMembers(view: ClusterView, set: SetName): number {
  return Math.max(0, ...instancesOf(view, set).map(({ member, ordinal }) => (member === null ? 0 : ordinal + 1)));
}

/**
 * The first ordinal above those of all pods of this set, and of all volumes that may have a member's data. One whose mark does not
 * say so may have it, too: it is marked with its cluster some time after its member has accepted the founding record.
 */
export function endOfData(view: ClusterView, set: SetName): number {
  const mayHoldData = ({ pod, volume }: Instance): boolean =>
    pod !== null || (volume !== null && !volume.isReleased && !volume.isTerminating);
  return Math.max(0, ...instancesOf(view, set).map((instance) => (mayHoldData(instance) ? instance.ordinal + 1 : 0)));
}

export function ref(object: { readonly name: string; readonly uid: string; readonly resourceVersion: string }): {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
} {
  const { name, uid, resourceVersion } = object;
  return { name, uid, resourceVersion };
}

export function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}

type BareInstance = Omit<
  Instance,
  'member' | 'isMember' | 'isOutdated' | 'isThere' | 'differs' | 'isHealthy' | 'isWanted'
>;

function instanceOf(slot: Observed['slots'][number]): BareInstance {
  const { set, ordinal, name, peerAddress, pod, volume, report, warning = null } = slot;
  const answer = report?.kind === 'Answered' ? report.status : null;
  const status = pod === null || pod.deletionDueMs !== null ? null : answer;
  const marked = volume === null || volume.isTerminating ? null : volume.incarnation;
  const error = report?.kind === 'Unreachable' ? report.error : null;
  const isOpening = report?.kind === 'Unreachable' && report.isOpening === true;
  const incarnation = status === null || status.incarnation === '' ? marked : status.incarnation;
  return { set, ordinal, name, peerAddress, pod, volume, answer, status, error, warning, isOpening, incarnation };
}

/** Places of members whose pod, volume and ordinal are all gone. */
function instancesWithoutSlot({ cluster, configuration, slots }: Observed): readonly BareInstance[] {
  const { name, namespace } = cluster.metadata;
  return (configuration?.members ?? []).flatMap((member) => {
    if (slots.some((slot) => slot.name === member.name)) return [];
    const instance = parsePodName(name, member.name);
    if (instance === null) return [];
    const peerAddress = `${podHost(name, namespace, member.name)}:${ports.peer}`;
    const nothing = {
      pod: null,
      volume: null,
      answer: null,
      status: null,
      error: null,
      warning: null,
      isOpening: false,
    };
    return [{ ...instance, name: member.name, peerAddress, ...nothing, incarnation: null }];
  });
}

function leaderOf(instances: readonly BareInstance[], configuration: ApiCluster | null): BareInstance | null {
  const latest = instances
    .map(({ answer }) => answer)
    .filter((answer) => answer?.state === 'Member' && (answer.leader ?? 0) !== 0)
    .sort((a, b) => (b?.term ?? 0) - (a?.term ?? 0))[0];
  const known = [...(configuration?.members ?? []), ...(latest?.members ?? [])];
  const name = known.find(({ id }) => id === latest?.leader)?.name;
  return instances.find((instance) => instance.name === name) ?? null;
}

function isOutdated({ pod, set }: BareInstance, { templateHashes, sets }: Observed): boolean {
  if (pod === null || pod.deletionDueMs !== null) return false;
  // `kubectl rollout restart` asks the StatefulSet, which leaves its pods to the operator.
  const restartedAt = sets[set]?.restartedAt ?? pod.restartedAt;
  return pod.templateHash !== templateHashes[set] || pod.restartedAt !== restartedAt;
}

function serves(status: ApiStatus | null): boolean {
  return status !== null && status.state === 'Member' && (status.leader ?? 0) !== 0;
}

/** Whether a member keeps up with the leader. Without a leader that answers us, a member that serves is believed. */
function keepsUp(memberId: number, leader: ApiStatus | null, { config }: RaftClusterSpec): boolean {
  if (leader === null || leader.member_id === memberId) return true;
  const progress = leader.peers?.find(({ id }) => id === memberId);
  if (progress === undefined) return false;
  const silenceMs = Math.max(MAX_SILENCE_MS, MAX_SILENT_HEARTBEATS * config.heartbeatIntervalMilliseconds);
  const isHeard = progress.last_contact_ms !== null && progress.last_contact_ms <= silenceMs;
  const lag = (leader.last_index ?? 0) - progress.match;
  return isHeard && progress.state === 'Replicate' && lag <= MAX_LAG_ENTRIES;
}
