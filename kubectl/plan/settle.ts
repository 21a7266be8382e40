/**
 * Predicts what happens automatically after the operator makes a decision, if nothing fails:
 * - The operator applies the child objects, such as StatefulSets.
 * - The StatefulSets start and stop pods.
 * - Members that were told to join become active.
 *
 * Anything that is currently broken stays broken. Pure.
 */
import type { ApiCluster, ApiMember } from '../../client/api/membership.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import { NEWEST_FORMAT } from '../../node/formats/data-formats.ts';
import { peerService, podHost, podName, ports, type SetName, volumeName } from '../../operator/api/names.ts';
import { quantityValue } from '../../operator/api/quantity.ts';
import { archiveToRestore, snapshotSource } from '../../operator/api/restore.ts';
import type {
  MemberReport,
  Observed,
  ObservedInstance,
  PodView,
  SetView,
  VolumeView,
} from '../../operator/observe/types.ts';
import type { Decision } from '../../operator/plan/decision.ts';

const setNames: readonly SetName[] = ['Voters', 'Readers'];
/** Pod timestamps are moved back by this much, so that the operator never waits for a pod to be ready long enough. */
const LONG_AGO_MS = 86_400_000;

/** A placeholder for the URL from which the initial members download their data when a cluster is restored. */
const RESTORED = 'restored';

/** The observation after these automatic changes. Returns the same object if nothing changes. */
export function settle(before: Observed, decision: Decision): Observed {
  const applied = decision.desired.mayApply && decision.action?.kind !== 'Record' ? apply(before, decision) : before;
  const instances = setNames.flatMap((set) => listInstances(applied, set));
  const withPods = {
    ...applied,
    instances,
    configuration: applied.configuration ?? wokenConfiguration(applied, instances),
  };
  const withReports = {
    ...withPods,
    instances: instances.map((instance) => ({ ...instance, report: reportOf(withPods, instance) })),
  };
  const after = { ...withReports, instances: withPeers(withReports) };
  return JSON.stringify(after) === JSON.stringify(before) ? before : after;
}

function apply(now: Observed, { desired }: Decision): Observed {
  const setOf = (set: SetName): SetView | null => {
    const live = now.sets[set];
    if (desired.withholdsSets) return live;
    const choice = desired.templates?.[set];
    const templateHash = choice?.holdsProven ? choice.proven.hash : now.templateHashes[set];
    const snapshot = set === 'Voters' ? snapshotIn(now.cluster) : null;
    if (live !== null) {
      const { requiresAuth: _, ...lenient } = live;
      return {
        ...(now.cluster.spec.authentication === 'Enabled' ? live : lenient),
        ...certificateCheckOf(now.cluster),
        templateHash,
        ...(choice && { proven: choice.proven }),
        snapshot,
        isObserved: true,
      };
    }
    const replicas = desired.setReplicas[set];
    if (set === 'Readers' && replicas === 0) return null;
    const ownerUid = now.cluster.metadata.uid;
    return {
      uid: `new ${set}`,
      resourceVersion: '',
      replicas,
      start: 0,
      ...certificateCheckOf(now.cluster),
      templateHash,
      restartedAt: null,
      snapshot,
      isObserved: true,
      ownerUid,
      madeForUid: ownerUid,
      isTerminating: false,
    };
  };
  const instances = now.instances.map((instance) => {
    const roleLabel = desired.roleLabels[instance.name];
    return instance.pod === null || roleLabel === undefined
      ? instance
      : { ...instance, pod: { ...instance.pod, roleLabel } };
  });
  const { minAvailable } = desired;
  // Nothing fails in a forecast, so a voter can be evicted as soon as the others are back.
  const pdb =
    minAvailable === null ? null : { minAvailable, disruptionsAllowed: Math.max(1, now.pdb?.disruptionsAllowed ?? 1) };
  const restorer = archiveToRestore(now.cluster) === null ? null : ({ kind: 'Serving', url: RESTORED } as const);
  const policies = now.access.policies && {
    ...now.access.policies,
    hasDefault: desired.defaultAccess.length > 0,
    hasDeclared: now.cluster.spec.networkPolicy !== undefined,
  };
  const access = { ...now.access, policies };
  return { ...now, instances, pdb, restorer, access, sets: { Voters: setOf('Voters'), Readers: setOf('Readers') } };
}

/**
 * The instances of a StatefulSet. An instance is an ordinal with its pod and volume. An ordinal that the StatefulSet no
 * longer includes keeps its instance as long as its volume exists.
 */
function listInstances(now: Observed, set: SetName): ObservedInstance[] {
  const live = now.sets[set];
  const known = now.instances.filter((instance) => instance.set === set);
  const asked = live === null ? [] : Array.from({ length: live.replicas }, (_, index) => live.start + index);
  const ordinals = [...new Set([...known.map(({ ordinal }) => ordinal), ...asked])].sort((a, b) => a - b);
  return ordinals.flatMap((ordinal): ObservedInstance[] => {
    const instance = known.find((one) => one.ordinal === ordinal) ?? emptyInstance(now, set, ordinal);
    const isAsked = asked.includes(ordinal);
    const isGone = instance.volume?.isTerminating === true && (instance.pod === null || !isAsked);
    const volume = isGone ? null : instance.volume;
    if (!isAsked) return volume === null ? [] : [{ ...instance, pod: null, report: null, volume }];
    const pod = instance.pod === null ? newPod(now, set, instance.name) : rested(instance.pod, now);
    return [{ ...instance, pod, volume: volume ?? newVolume(now, instance.name) }];
  });
}

/** If the pod is ready, marks it as having been ready long enough for the next action. */
function rested(pod: PodView, { nowMs }: Observed): PodView {
  return pod.isReady ? { ...pod, readyChangedMs: Math.min(pod.readyChangedMs ?? nowMs, nowMs - LONG_AGO_MS) } : pod;
}

/**
 * The Raft membership of a cluster that resumes from hibernation (`replicas: 0`). The members keep their identities,
 * which are recorded in the RaftCluster's status and on their volumes.
 */
function wokenConfiguration({ cluster }: Observed, instances: readonly ObservedInstance[]): ApiCluster | null {
  const { hasFormed, hibernation, clusterID, members = [] } = cluster.status;
  const isStarting = instances.some(({ pod }) => pod !== null) && instances.every(({ report }) => report === null);
  if (hasFormed !== true || hibernation === undefined || clusterID === undefined || !isStarting) return null;
  const known = members.flatMap(({ name, memberID, incarnation, role }): ApiMember[] => {
    const instance = instances.find((one) => one.name === name);
    if (instance === undefined || memberID === undefined || incarnation === undefined || role === 'None') return [];
    const voterOrLearner = role === 'Learner' ? 'Learner' : 'Voter';
    return [{ id: Number(memberID), name, peer_address: instance.peerAddress, incarnation, role: voterOrLearner }];
  });
  return { cluster_id: clusterID, config_index: 1, members: known };
}

function emptyInstance({ cluster }: Observed, set: SetName, ordinal: number): ObservedInstance {
  const { name: clusterName, namespace } = cluster.metadata;
  const name = podName(clusterName, set, ordinal);
  const peerAddress = `${podHost(peerService(cluster), namespace, name)}:${ports.peer}`;
  return { set, ordinal, name, peerAddress, pod: null, volume: null, report: null };
}

function snapshotIn(cluster: Observed['cluster']): string | null {
  return cluster.status.hasFormed === true ? null : snapshotSource(cluster, RESTORED);
}

function certificateCheckOf({ spec }: Observed['cluster']): Pick<PodView, 'requiresCertificates'> {
  return spec.tls.client.clientCertificates === 'Required' ? { requiresCertificates: true } : {};
}

function newPod({ sets, cluster, nowMs }: Observed, set: SetName, name: string): PodView {
  const { failedTemplate } = cluster.status;
  const starts = failedTemplate === undefined || failedTemplate.hash !== sets.Voters?.templateHash;
  return {
    name,
    uid: `new ${name}`,
    resourceVersion: '',
    setUid: sets[set]?.uid ?? null,
    ...certificateCheckOf(cluster),
    templateHash: sets[set]?.templateHash ?? null,
    restartedAt: sets[set]?.restartedAt ?? null,
    image: cluster.status.image ?? null,
    phase: starts ? 'Running' : 'Pending',
    isReady: starts,
    readyChangedMs: nowMs - LONG_AGO_MS,
    createdMs: nowMs - LONG_AGO_MS,
    deletionDueMs: null,
    waitingReason: starts ? null : failedTemplate.reason,
    unschedulable: null,
    node: null,
    roleLabel: null,
    snapshot: snapshotIn(cluster),
    fetched: archiveToRestore(cluster) === null ? null : { cluster_id: RESTORED, revision: 1, backup: RESTORED },
  };
}

function newVolume({ cluster }: Observed, pod: string): VolumeView {
  const bytes = quantityValue(cluster.spec.storage.size) ?? 0;
  return {
    name: volumeName(pod),
    uid: `new ${volumeName(pod)}`,
    resourceVersion: '',
    phase: 'Bound',
    isLabelled: true,
    requestedBytes: bytes,
    capacityBytes: bytes,
    resizePendingSinceMs: null,
    hasGrowthFailed: false,
    canExpand: true,
    isTerminating: false,
    isReleased: false,
    disk: { kind: 'OnNetwork' },
    incarnation: null,
    clusterId: null,
    memberId: null,
    home: null,
    restoredFrom: null,
    ownerUid: null,
    hasArgoCdProtection: false,
  };
}

function reportOf(now: Observed, instance: ObservedInstance): MemberReport | null {
  const { pod, volume, report } = instance;
  if (pod === null || volume === null) return null;
  // A member that is currently unreachable stays unreachable, because the cause is unknown.
  if (report?.kind === 'Unreachable') return report;
  if (report === null && (!pod.uid.startsWith('new ') || pod.phase === 'Pending')) return null;
  const reported = report?.status;
  const incarnation = reported?.incarnation ?? volume.incarnation ?? `new ${instance.name}`;
  const { configuration } = now;
  const member = configuration?.members.find((one) => one.incarnation === incarnation);
  const isParkedForGood = reported?.state === 'Parked' && reported.reason !== 'NoData';
  if (isParkedForGood || (configuration === null && report !== null)) return report;
  if (member !== undefined && configuration !== null)
    return responded(asMember(instance, reported, member, now, configuration.cluster_id));
  if (volume.clusterId !== null) return responded(parked(instance, reported, incarnation, 'Removed', volume.clusterId));
  return responded(parked(instance, reported, incarnation, 'NoData'));
}

function responded(status: ApiStatus): MemberReport {
  return { kind: 'Responded', status };
}

function parked(
  instance: ObservedInstance,
  reported: ApiStatus | undefined,
  incarnation: string,
  reason: 'NoData' | 'Removed',
  clusterId?: string,
): ApiStatus {
  const cluster = clusterId === undefined ? {} : { cluster_id: clusterId };
  return { ...identityOf(instance, reported, incarnation), state: 'Parked', reason, ...cluster };
}

function asMember(
  instance: ObservedInstance,
  reported: ApiStatus | undefined,
  member: ApiMember,
  now: Observed,
  cluster_id: string,
): ApiStatus {
  // Assume that a joining member has caught up as soon as the operator has marked its volume with its member ID.
  const isIn =
    reported?.state === 'Member' ||
    instance.volume?.memberId === member.id ||
    now.cluster.status.founding !== undefined;
  const { leader, term, lastIndex } = leaderOf(now);
  if (!isIn) return { ...identityOf(instance, reported, member.incarnation), state: 'Parked', reason: 'NoData' };
  return {
    ...identityOf(instance, reported, member.incarnation),
    state: 'Member',
    cluster_id,
    member_id: member.id,
    role: member.id === leader ? 'Leader' : member.role === 'Learner' ? 'Learner' : 'Follower',
    term,
    leader,
    last_index: lastIndex,
    commit: lastIndex,
    applied: lastIndex,
    ...storeOf(reported?.state === 'Member' ? reported : anyMemberOf(now), now),
  };
}

function anyMemberOf({ instances }: Observed): ApiStatus | undefined {
  const reported = instances.flatMap(({ report }) => (report?.kind === 'Responded' ? [report.status] : []));
  return reported.find(({ state }) => state === 'Member');
}

/**
 * The status fields that all members share. If no member is running and the cluster is already bootstrapped, the fields
 * are assumed to match the spec.
 */
function storeOf(
  reported: ApiStatus | undefined,
  { cluster }: Observed,
): Pick<ApiStatus, 'auth_enabled' | 'following' | 'replication'> {
  if (reported === undefined)
    return { auth_enabled: cluster.status.founding === undefined && cluster.spec.authentication === 'Enabled' };
  const { auth_enabled, following, replication } = reported;
  return {
    ...(auth_enabled === undefined ? {} : { auth_enabled }),
    ...(following === undefined ? {} : { following }),
    ...(replication === undefined ? {} : { replication }),
  };
}

function identityOf(instance: ObservedInstance, reported: ApiStatus | undefined, incarnation: string) {
  return {
    name: instance.name,
    incarnation,
    peer_address: instance.peerAddress,
    client_url: reported?.client_url ?? '',
    version: reported?.version ?? '',
    format: reported?.format ?? NEWEST_FORMAT,
    uptime_seconds: reported?.uptime_seconds ?? 0,
    quorum_critical: false,
    ...diskOf(instance, reported),
  };
}

/** The disk usage that the member reports, if any. A new member's disk is empty. */
function diskOf(
  { volume }: ObservedInstance,
  reported: ApiStatus | undefined,
): Pick<ApiStatus, 'disk_free_bytes' | 'disk_size_bytes'> {
  const bytes = volume?.capacityBytes ?? 0;
  const { disk_free_bytes, disk_size_bytes } = reported ?? { disk_free_bytes: bytes, disk_size_bytes: bytes };
  return disk_free_bytes === undefined || disk_size_bytes === undefined ? {} : { disk_free_bytes, disk_size_bytes };
}

/** The leader, if known. In a cluster that has just bootstrapped or resumed, it is the first voter. */
function leaderOf({ instances, configuration }: Observed): { leader: number; term: number; lastIndex: number } {
  const statuses = instances.flatMap(({ report }) => (report?.kind === 'Responded' ? [report.status] : []));
  const leader = statuses.find(({ role, state }) => role === 'Leader' && state === 'Member');
  const first = configuration?.members.find(({ role }) => role === 'Voter')?.id ?? 0;
  const { member_id = first, term = 1, last_index: lastIndex = 1 } = leader ?? {};
  return { leader: member_id, term, lastIndex };
}

/**
 * Updates the leader's status to show every responding follower as caught up. The progress that the leader reports for
 * other members is unchanged.
 */
function withPeers(now: Observed): readonly ObservedInstance[] {
  const statuses = now.instances.flatMap(({ report }) => (report?.kind === 'Responded' ? [report.status] : []));
  const following = statuses.filter(({ state, role }) => state === 'Member' && role !== 'Leader');
  return now.instances.map((instance) => {
    const { report } = instance;
    if (report?.kind !== 'Responded' || report.status.role !== 'Leader') return instance;
    const { status } = report;
    const known = (status.peers ?? []).filter(({ id }) =>
      now.configuration?.members.some((member) => member.id === id),
    );
    const peers = following.map(({ member_id: id = 0 }) => ({
      id,
      match: status.last_index ?? 0,
      state: 'Replicate' as const,
      last_contact_ms: 0,
      round_trip_ms: null,
    }));
    const others = known.filter(({ id }) => !peers.some((peer) => peer.id === id));
    return { ...instance, report: responded({ ...status, peers: [...peers, ...others] }) };
  });
}
