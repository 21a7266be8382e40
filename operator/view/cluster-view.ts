/**
 * Builds the `ClusterView`, which interprets one observation of the cluster: which member is the leader, which volume
 * holds which member's data, which pods are outdated, and which members participate. The rules and the status share
 * this view, so users see what the operator acts on. The view keeps no state between reconciliations.
 */

import type { ApiCluster, ApiMember } from '../../client/api/membership.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import { parsePodName, peerService, podHost, ports, type SetName } from '../api/names.ts';
import { phaseOf } from '../api/phase.ts';
import type { RaftCluster, RaftClusterSpec, RaftClusterStatus } from '../api/types.ts';
import type { Observed, PodView, PodWarning, SetView, TlsFailure, VolumeView } from '../observe/types.ts';

/**
 * One StatefulSet ordinal with its pod, its volume, and the member of the same name. In the operator's code, a `member`
 * is only an entry of the Raft configuration, and an instance may have none.
 */
export type Instance = {
  readonly set: SetName;
  readonly ordinal: number;
  readonly name: string;
  readonly peerAddress: string;
  readonly pod: PodView | null;
  readonly volume: VolumeView | null;
  /** The status reported by the pod's member; null if it does not respond. */
  readonly reported: ApiStatus | null;
  /**
   * Like `reported`, but null once the pod is terminating. Decisions must not rely on a terminating pod, because its
   * volume may be gone by the next reconciliation.
   */
  readonly status: ApiStatus | null;
  readonly error: string | null;
  readonly tlsFailure: TlsFailure | null;
  /** The Kubernetes warning that explains why the pod was not created or started. */
  readonly warning: PodWarning | null;
  /** Whether the member is running and still opening its data. */
  readonly isOpening: boolean;
  /**
   * The incarnation (data directory ID) of the instance's data. It comes from the member's report, or else from the
   * annotation on the volume.
   */
  readonly incarnation: string | null;
  /** The member with this instance's name in the Raft configuration. That member's data may be elsewhere or lost. */
  readonly member: ApiMember | null;
  /** Whether this instance holds the data of `member`. */
  readonly isMember: boolean;
  /** Whether the pod was created from an older template. A terminating pod does not count as outdated. */
  readonly isOutdated: boolean;
  /**
   * Whether the member has its data directory, is serving, knows a leader, and has caught up. The last check is skipped
   * if the leader does not respond.
   */
  readonly isInService: boolean;
  /** Whether the member's data differs from the majority's. It still votes, but must not be a source of data. */
  readonly differs: boolean;
  /** Whether `isInService` holds and the member's data is not known to differ. */
  readonly isHealthy: boolean;
  /** Whether the instance's ordinal is below the target size. */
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
  /** The target size of each StatefulSet. */
  readonly target: Readonly<Record<SetName, number>>;
  readonly configuration: ApiCluster | null;
  readonly voters: readonly ApiMember[];
  /**
   * The leader according to the members with the latest term. It is set even if the leader is unreachable or about to
   * stop, because no other member can transfer leadership or report the followers' progress.
   */
  readonly leader: Instance | null;
};

/**
 * A view whose membership was just confirmed by a linearizable read. Every decision to add, remove or restart a member
 * requires a `ConfiguredView`.
 */
export type ConfiguredView = ClusterView & { readonly configuration: ApiCluster };

export const setNames: readonly SetName[] = ['Voters', 'Readers'];

/** The maximum lag at which a learner counts as caught up. The leader rejects a promotion beyond it. */
const MAX_LAG_ENTRIES = 1_000;
/**
 * A peer counts as unavailable once the leader has had no contact with it for this long or for `MAX_SILENT_HEARTBEATS`
 * heartbeats, whichever is longer.
 */
const MAX_SILENCE_MS = 5_000;
const MAX_SILENT_HEARTBEATS = 5;

export function viewOf(observed: Observed): ClusterView {
  const { cluster, configuration } = observed;
  const { spec, status } = cluster;
  const target = {
    Voters: status.target?.replicas ?? spec.replicas,
    Readers: status.target?.readReplicas ?? spec.readReplicas,
  };
  const bare = [...observed.instances.map(bareInstanceOf), ...unobservedInstances(observed)];
  const leader = leaderOf(bare, configuration);
  const instances = bare.map((instance): Instance => {
    const member = configuration?.members.find(({ name }) => name === instance.name) ?? null;
    const isMember = member !== null && member.incarnation === instance.incarnation;
    const isInService =
      isMember &&
      !isDirectoryDeleted(instance) &&
      serves(instance.status) &&
      keepsUp(member.id, reportOfLeader(leader), spec);
    const differs = observed.comparison.kind === 'Differs' && observed.comparison.members.includes(instance.name);
    return {
      ...instance,
      member,
      isMember,
      isOutdated: isOutdated(instance, observed),
      isInService,
      differs,
      isHealthy: isInService && !differs,
      isWanted: instance.ordinal < target[instance.set],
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

/** Whether the cluster is bootstrapped, or its initial members are chosen. */
export function hasMembers({ status }: ClusterView): boolean {
  return phaseOf(status) !== 'New';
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

/** Whether a quorum is healthy after a healthy learner becomes a voter. */
export function hasQuorumAfterPromotion(view: ClusterView): boolean {
  return healthyVotersExcept(view, null) + 1 >= quorumOf(view.voters.length + 1);
}

/** The number of healthy voters other than the named one. */
export function healthyVotersExcept(view: ClusterView, name: string | null): number {
  return view.instances.filter(
    (instance) =>
      instance.isHealthy && instance.member?.role === 'Voter' && instance.name !== name && instance.pod !== null,
  ).length;
}

/** Such a member runs on its open files, and loses its data when it stops. */
export function isDirectoryDeleted({ reported }: Pick<Instance, 'reported'>): boolean {
  return reported?.data_directory_deleted === true;
}

export function holds(configuration: ApiCluster, incarnation: string): boolean {
  return configuration.members.some((member) => member.incarnation === incarnation);
}

/**
 * The leader's status, which is the only source of the followers' progress. Null if the leader does not respond or does
 * not report itself as leader yet.
 */
export function reportOfLeader(leader: Pick<Instance, 'reported'> | null): ApiStatus | null {
  return leader?.reported?.role === 'Leader' ? leader.reported : null;
}

/** Whether the member is the leader or has caught up according to the leader. */
export function isInSync(view: ClusterView, instance: Instance): boolean {
  const leader = reportOfLeader(view.leader);
  if (instance.member === null || instance.status?.state !== 'Member' || leader === null) return false;
  return keepsUp(instance.member.id, leader, view.spec);
}

/** Whether the member reports that it has no data. Only an empty member can bootstrap or join a cluster. */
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

/** Whether the member is empty and its volume is marked (annotated) with the member's incarnation. */
export function isMarkedEmpty(instance: Instance): boolean {
  return (
    isEmpty(instance) &&
    instance.volume?.isTerminating === false &&
    instance.volume.incarnation === instance.incarnation
  );
}

/** The instances of learners that are waiting for promotion to voter. */
export function pendingVoters(view: ClusterView): readonly Instance[] {
  return instancesOf(view, 'Voters').filter(({ member }) => member?.role === 'Learner');
}

/**
 * The bootstrap record (the initial configuration). If the status has none, because a recreated RaftCluster adopted
 * existing volumes, the record comes from the members.
 */
export function bootstrapRecordOf({ status, instances }: ClusterView): ClusterView['status']['founding'] {
  const reportedRecord = instances.find(({ status: described }) => described?.founding?.cluster_id === status.clusterID)
    ?.status?.founding;
  return status.founding ?? reportedRecord;
}

/** One more than the highest ordinal in this StatefulSet that has a member in the Raft configuration. */
export function endOfMembers(view: ClusterView, set: SetName): number {
  return Math.max(0, ...instancesOf(view, set).map(({ member, ordinal }) => (member === null ? 0 : ordinal + 1)));
}

/**
 * One more than the highest ordinal in this StatefulSet that has a pod, or a volume that may hold member data. Volumes
 * without a cluster ID count too, because the operator annotates a volume with the ID only some time after the member
 * accepts the bootstrap record.
 */
export function endOfData(view: ClusterView, set: SetName): number {
  const mayHoldData = ({ pod, volume }: Instance): boolean =>
    pod !== null || (volume !== null && !volume.isReleased && !volume.isTerminating && !isForeign(volume));
  return Math.max(0, ...instancesOf(view, set).map((instance) => (mayHoldData(instance) ? instance.ordinal + 1 : 0)));
}

/** Whether the volume belongs to another application and has never been given to a member. */
export function isForeign(volume: VolumeView | null): boolean {
  return volume?.otherApplication !== undefined && volume.incarnation === null;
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
  'member' | 'isMember' | 'isOutdated' | 'isInService' | 'differs' | 'isHealthy' | 'isWanted'
>;

function bareInstanceOf(instance: Observed['instances'][number]): BareInstance {
  const { set, ordinal, name, peerAddress, pod, volume, report, warning = null } = instance;
  const reported = report?.kind === 'Responded' ? report.status : null;
  const status = pod === null || pod.deletionDueMs !== null ? null : reported;
  const marked = volume === null || volume.isTerminating ? null : volume.incarnation;
  const error = report?.kind === 'Unreachable' ? report.error : null;
  const isOpening = report?.kind === 'Unreachable' && report.isOpening === true;
  const incarnation = status === null || status.incarnation === '' ? marked : status.incarnation;
  const tlsFailure = report?.kind === 'Unreachable' ? (report.tlsFailure ?? null) : null;
  return {
    set,
    ordinal,
    name,
    peerAddress,
    pod,
    volume,
    reported,
    status,
    error,
    tlsFailure,
    warning,
    isOpening,
    incarnation,
  };
}

/** Instances for members of the Raft configuration that have no pod, no volume and no StatefulSet ordinal. */
function unobservedInstances({ cluster, configuration, instances }: Observed): readonly BareInstance[] {
  const { name, namespace } = cluster.metadata;
  return (configuration?.members ?? []).flatMap((member) => {
    if (instances.some((instance) => instance.name === member.name)) return [];
    const position = parsePodName(name, member.name);
    if (position === null) return [];
    const peerAddress = `${podHost(peerService(cluster), namespace, member.name)}:${ports.peer}`;
    const nothing = {
      pod: null,
      volume: null,
      reported: null,
      status: null,
      error: null,
      tlsFailure: null,
      warning: null,
      isOpening: false,
    };
    return [{ ...position, name: member.name, peerAddress, ...nothing, incarnation: null }];
  });
}

function leaderOf(instances: readonly BareInstance[], configuration: ApiCluster | null): BareInstance | null {
  const latest = instances
    .map(({ reported }) => reported)
    .filter((reported) => reported?.state === 'Member' && (reported.leader ?? 0) !== 0)
    .sort((a, b) => (b?.term ?? 0) - (a?.term ?? 0))[0];
  const known = [...(configuration?.members ?? []), ...(latest?.members ?? [])];
  const name = known.find(({ id }) => id === latest?.leader)?.name;
  return instances.find((instance) => instance.name === name) ?? null;
}

function isOutdated({ pod, set }: BareInstance, { templateHashes, sets }: Observed): boolean {
  if (pod === null || pod.deletionDueMs !== null) return false;
  // The hash omits this setting, because only its removal needs a restart.
  if (pod.requiresAuth && sets[set] !== null && !sets[set].requiresAuth) return true;
  // `kubectl rollout restart` only annotates the StatefulSet's pod template. The operator must restart the pods.
  const restartedAt = sets[set]?.restartedAt ?? pod.restartedAt;
  return pod.templateHash !== templateHashes[set] || pod.restartedAt !== restartedAt;
}

function serves(status: ApiStatus | null): boolean {
  return status !== null && status.state === 'Member' && (status.leader ?? 0) !== 0;
}

/** Whether a member keeps up with the leader. If no leader responds, a serving member is assumed to keep up. */
function keepsUp(memberId: number, leader: ApiStatus | null, { config }: RaftClusterSpec): boolean {
  if (leader === null || leader.member_id === memberId) return true;
  const progress = leader.peers?.find(({ id }) => id === memberId);
  if (progress === undefined) return false;
  const silenceMs = Math.max(MAX_SILENCE_MS, MAX_SILENT_HEARTBEATS * config.heartbeatIntervalMilliseconds);
  const isInContact = progress.last_contact_ms !== null && progress.last_contact_ms <= silenceMs;
  const lag = (leader.last_index ?? 0) - progress.match;
  return isInContact && progress.state === 'Replicate' && lag <= MAX_LAG_ENTRIES;
}
