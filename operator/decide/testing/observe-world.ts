/** Converts the model world to a fresh observation. */
import type { ApiStatus } from '../../../client/api/status.ts';
import { podName, type SetName } from '../../api/names.ts';
import { finalizer } from '../../api/types.ts';
import type { NodeView, Observed, ObservedInstance, PodView, VolumeView } from '../../observe/types.ts';
import {
  BROKEN,
  clusterIdOf,
  directoryOf,
  isAlive,
  leaderIn,
  type PodModel,
  runs,
  TOO_MANY_CPUS,
  templateOf,
  type World,
} from './world.ts';

const NOW_MS = 1_800_000_000_000;
const HOUR_MS = 3_600_000;
export const CLUSTER = 'c';

export function observeWorld(world: World): Observed {
  const instances = (['Voters', 'Readers'] as const).flatMap((set) => listInstances(world, set));
  const id = world.status.clusterID ?? onlyId(instances);
  const raft = id === undefined ? undefined : world.rafts[id];
  const leader = id === undefined ? 0 : leaderIn(world, id);
  const template = templateOf(world);
  const { status } = world;
  const configuration =
    raft === undefined || leader === 0 || id === undefined
      ? null
      : { cluster_id: id, config_index: raft.configIndex, members: raft.members };
  const names = new Set([...instances.map(({ name }) => name), ...(raft?.members ?? []).map(({ name }) => name)]);
  return {
    nowMs: NOW_MS,
    cluster: {
      apiVersion: 'quorate.dev/v1',
      kind: 'RaftCluster',
      metadata: {
        name: CLUSTER,
        namespace: 'n',
        uid: world.uid,
        resourceVersion: '1',
        generation: 1,
        creationTimestamp: new Date(NOW_MS - HOUR_MS).toISOString(),
        ...(world.isDeleting ? { deletionTimestamp: new Date(NOW_MS).toISOString() } : {}),
        finalizers: world.hasFinalizer ? [finalizer] : [],
      },
      spec: world.spec,
      status: {
        ...status,
        members: [...names].map((name) => ({
          name,
          role: 'Follower' as const,
          ready: false,
          ...(world.lost[name] === undefined ? {} : { lostSince: lostSince(world.lost[name]) }),
        })),
      },
    },
    operatorImage: 'operator:1',
    operatorVersion: '1.0.0',
    operatorFormat: 1,
    origin: { kind: 'Marked' },
    templateHashes: { Voters: template, Readers: template },
    sets: { Voters: setView(world, 'Voters'), Readers: setView(world, 'Readers') },
    instances,
    configuration,
    configurationError: configuration === null ? 'there is no leader' : null,
    criticalNode: null,
    comparison: comparisonIn(world, instances, id),
    restorer: null,
    pdb: pdbOf(world),
    refused: [],
    blocked: [],
    isNamespaceTerminating: false,
    access: { raftUser: null, policies: null, isExposed: false },
    rollingElsewhere: null,
    hasPodMonitors: false,
    hasPrometheusRules: false,
    hasGrafanaDashboards: false,
    chartInstallsAlerts: false,
  };
}

/** The result of the members' consistency check, as reported by those that respond. */
function comparisonIn(
  { rafts }: World,
  instances: readonly ObservedInstance[],
  id: string | undefined,
): Observed['comparison'] {
  const raft = id === undefined ? undefined : rafts[id];
  const isNotified = instances.some(
    ({ report }) => report?.kind === 'Responded' && report.status.state === 'Member' && report.status.cluster_id === id,
  );
  if (raft === undefined || !isNotified) return { kind: 'Unknown' };
  if (raft.alarms.length === 0) return { kind: 'Equal' };
  const members = raft.members.filter((member) => raft.alarms.includes(member.id)).map(({ name }) => name);
  return { kind: 'Differs', members, isDecided: !raft.alarms.includes(0) };
}

function lostSince(how: 'Short' | 'Long'): string {
  return new Date(NOW_MS - (how === 'Long' ? HOUR_MS : 0)).toISOString();
}

function onlyId(instances: readonly ObservedInstance[]): string | undefined {
  const ids = new Set(
    instances.flatMap(({ report }) =>
      report?.kind === 'Responded' && report.status.state === 'Member' ? [report.status.cluster_id] : [],
    ),
  );
  return ids.size === 1 ? [...ids][0] : undefined;
}

function listInstances(world: World, set: SetName): ObservedInstance[] {
  const live = world.sets[set];
  const ordinals: number[] = [];
  for (let ordinal = 0; ordinal < 10; ordinal++) {
    const name = podName(CLUSTER, set, ordinal);
    const isAsked = live !== null && ordinal >= live.start && ordinal < live.start + live.replicas;
    if (isAsked || world.pods[name] !== undefined || world.volumes[`data-${name}`] !== undefined)
      ordinals.push(ordinal);
  }
  return ordinals.map((ordinal): ObservedInstance => {
    const name = podName(CLUSTER, set, ordinal);
    return {
      set,
      ordinal,
      name,
      peerAddress: `${name}:2380`,
      pod: podView(world, name),
      volume: volumeView(world, name),
      report: reportOf(world, name),
    };
  });
}

function reportOf(world: World, name: string): ObservedInstance['report'] {
  const pod = world.pods[name];
  if (pod === undefined || pod.phase === 'Starting') return null;
  const directory = directoryOf(world, name);
  if (directory === null || !runs(world, name)) return { kind: 'Unreachable', error: 'connection refused' };
  const base: ApiStatus = {
    name,
    incarnation: directory.incarnation,
    peer_address: `${name}:2380`,
    client_url: '',
    version: '1.0.0',
    format: 1,
    state: 'Parked',
    reason: 'NoData',
    uptime_seconds: 0,
  };
  const clusterId = clusterIdOf(directory);
  if (clusterId === null || directory.grant === null) return { kind: 'Responded', status: base };
  const bootstrapRecord = directory.grant.kind === 'Founder' ? { founding: directory.grant.record } : {};
  const known = { ...base, cluster_id: clusterId, ...bootstrapRecord };
  if (directory.isDamaged) return { kind: 'Responded', status: { ...known, reason: 'Damaged' } };
  const raft = world.rafts[clusterId];
  const member = raft?.members.find(({ incarnation }) => incarnation === directory.incarnation);
  if (raft !== undefined && member === undefined) return { kind: 'Responded', status: { ...known, reason: 'Removed' } };
  const { reason: _, ...running } = known;
  const leader = leaderIn(world, clusterId);
  const status: ApiStatus = {
    ...running,
    state: directory.hasState ? 'Member' : 'Joining',
    member_id: directory.grant.id,
    leader,
    term: 1,
    commit: 10,
    applied: 10,
    last_index: 10,
    role: leader === directory.grant.id ? 'Leader' : member?.role === 'Learner' ? 'Learner' : 'Follower',
    config_index: raft?.configIndex ?? 1,
    auth_enabled: raft?.isAuthEnabled ?? false,
    revision: raft?.hasKeys === true ? 2 : 1,
    ...(raft?.following === undefined ? {} : { following: raft.following }),
    members: raft?.members ?? [],
  };
  if (status.role === 'Leader' && raft !== undefined) {
    status.peers = raft.members
      .filter(({ id }) => id !== leader)
      .map((peer) => {
        const isUp = isAlive(world, clusterId, peer);
        return {
          id: peer.id,
          match: isUp ? 10 : 0,
          state: isUp ? ('Replicate' as const) : ('Probe' as const),
          last_contact_ms: isUp ? 5 : null,
          round_trip_ms: 1,
        };
      });
  }
  return { kind: 'Responded', status };
}

function podView(world: World, name: string): PodView | null {
  const pod = world.pods[name];
  if (pod === undefined) return null;
  const dead = world.deadNodes[name];
  const node: NodeView = {
    name: `node-${name}`,
    exists: true,
    isReady: dead === undefined,
    ...(pod.isRecent === 'NodeReturned' && dead === undefined ? { readySinceMs: NOW_MS } : {}),
    isOutOfService: dead === 'OutOfService',
    isCordoned: false,
  };
  const isUnschedulable = pod.template.includes(TOO_MANY_CPUS);
  const isBlocked = pod.injected !== undefined && !isUnschedulable;
  const directory = directoryOf(world, name);
  const clusterId = directory === null ? null : clusterIdOf(directory);
  const isServing =
    clusterId !== null && directory?.hasState === true && !directory.isDamaged && leaderIn(world, clusterId) !== 0;
  return {
    name,
    uid: pod.id,
    resourceVersion: '1',
    setUid: null,
    templateHash: pod.template,
    restartedAt: null,
    image: pod.template.split(' ')[0]!,
    phase: pod.phase === 'Starting' && pod.isRestarting !== true ? 'Pending' : 'Running',
    isReady: pod.phase === 'Running' && dead === undefined && isServing && pod.hasLeft !== true,
    readyChangedMs: NOW_MS - HOUR_MS,
    createdMs: pod.isRecent === 'Created' ? NOW_MS : NOW_MS - 2 * HOUR_MS,
    deletionDueMs: pod.phase === 'Terminating' ? NOW_MS : null,
    ...(isBlocked
      ? {
          foreignInitContainer: 'injected',
          containerProblem: { cause: 'Failing', message: 'an injected container fails' } as const,
        }
      : {}),
    waitingReason: isUnschedulable ? null : waitingReasonOf(pod),
    unschedulable: isUnschedulable
      ? { causes: ['InsufficientResources'], message: '0/5 nodes are available: 5 Insufficient cpu' }
      : null,
    node: isUnschedulable ? null : node,
    roleLabel: pod.role,
    snapshot: null,
    fetched: null,
  };
}

function waitingReasonOf({ injected, template }: PodModel): string | null {
  if (injected !== undefined) return injected === 'Crashes' ? 'CrashLoopBackOff' : null;
  return template.includes(BROKEN) ? 'ImagePullBackOff' : null;
}

function volumeView(world: World, name: string): VolumeView | null {
  const volume = world.volumes[`data-${name}`];
  if (volume === undefined) return null;
  const { isTerminating, incarnation, clusterId, memberId, ownerUid, isReleased, id, requestedBytes } = volume;
  const isResizePending = volume.resizeWaitsFor !== undefined && volume.resizeWaitsFor === world.pods[name]?.id;
  return {
    name: `data-${name}`,
    uid: id,
    resourceVersion: '1',
    phase: 'Bound',
    isLabelled: true,
    requestedBytes,
    capacityBytes: isResizePending ? 2 ** 30 : requestedBytes,
    resizePendingSinceMs: isResizePending ? NOW_MS - HOUR_MS : null,
    hasGrowthFailed: false,
    canExpand: true,
    isTerminating,
    isReleased,
    hasArgoCdProtection: true,
    disk: { kind: 'OnNetwork' },
    incarnation,
    clusterId,
    memberId,
    home: `n/${CLUSTER}`,
    restoredFrom: null,
    ownerUid,
  };
}

function setView(world: World, set: SetName): Observed['sets'][SetName] {
  const live = world.sets[set];
  if (live === null) return null;
  return {
    uid: set,
    resourceVersion: '1',
    replicas: live.replicas,
    start: live.start,
    templateHash: live.template,
    ...(live.proven === undefined ? {} : { proven: { hash: live.proven, format: 1 } }),
    restartedAt: null,
    snapshot: null,
    isObserved: true,
    ownerUid: world.uid,
    madeForUid: world.uid,
    isTerminating: false,
  };
}

/** The PodDisruptionBudget status that the disruption controller would compute from the labels. */
function pdbOf(world: World): Observed['pdb'] {
  const { minAvailable = null } = world;
  if (minAvailable === null) return null;
  const healthy = Object.keys(world.pods).filter(
    (name) => world.pods[name]!.role === 'voter' && podView(world, name)!.isReady,
  ).length;
  return { minAvailable, disruptionsAllowed: Math.max(0, healthy - minAvailable) };
}
