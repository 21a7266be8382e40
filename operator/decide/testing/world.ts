/**
 * A small model of a RaftCluster's environment as one plain value: StatefulSets, pods, volumes, data directories and
 * the replicated state. Kubernetes and the members change it through moves (transitions.ts), and the operator through
 * decisions (apply-decision.ts).
 */
import type { ApiBootstrap, ApiMember } from '../../../client/api/membership.ts';
import type { SetName } from '../../api/names.ts';
import type { RaftClusterSpec, RaftClusterStatus } from '../../api/types.ts';

export type Directory = {
  incarnation: string;
  grant:
    | null
    | { kind: 'Founder'; record: ApiBootstrap; id: number }
    | { kind: 'Joiner'; clusterId: string; id: number }
    | { kind: 'Survivor'; clusterId: string; id: number };
  /** Whether the member has received its first snapshot or is an initial member. */
  hasState: boolean;
  isDamaged: boolean;
};

export type Volume = {
  id: string;
  isTerminating: boolean;
  incarnation: string | null;
  clusterId: string | null;
  memberId: number | null;
  ownerUid: string;
  isReleased: boolean;
  requestedBytes: number;
  /** The ID of the pod that must stop before the file system can grow. */
  resizeWaitsFor?: string;
  /** The data in the volume; null until a member has started on it. */
  directory: Directory | null;
};

export type Injection = 'Hangs' | 'Crashes';

export type PodModel = {
  id: string;
  /** The ID of the mounted volume. */
  volume: string;
  template: string;
  phase: 'Starting' | 'Running' | 'Terminating';
  /** Why a starting pod has had no time to start yet. */
  isRecent?: 'Created' | 'NodeReturned';
  /** Set while the member starts again after the return of its node. */
  isRestarting?: true;
  /** What an injected init container does until the webhook is fixed. */
  injected?: Injection;
  /** Set if the pod was created to repair a member that was already down. */
  isRepair?: true;
  /** Whether the pod's member was told to leave the Services. */
  hasLeft?: true;
  role: 'voter' | 'learner' | null;
};

/** The replicated state of one cluster ID. */
export type Raft = {
  configIndex: number;
  members: ApiMember[];
  nextId: number;
  leader: number;
  /**
   * The IDs of members with a CORRUPT alarm, whose data differs from the majority's. The ID 0 means that no majority
   * agrees. Removing a member also removes its entry.
   */
  alarms: number[];
  /** Whether authentication is enabled; defaults to false. */
  isAuthEnabled?: boolean;
  /** The ID of the source cluster, if this cluster is a standby. */
  following?: string;
  /** Whether any key was ever written to this cluster or its source. */
  hasKeys?: true;
};

export type World = {
  spec: RaftClusterSpec;
  uid: string;
  status: RaftClusterStatus;
  hasFinalizer: boolean;
  isDeleting: boolean;
  isGone: boolean;
  sets: Record<SetName, { replicas: number; start: number; template: string; proven?: string | undefined } | null>;
  /** The PodDisruptionBudget's value; absent or null without a budget. */
  minAvailable?: number | null;
  pods: Record<string, PodModel>;
  volumes: Record<string, Volume>;
  rafts: Record<string, Raft>;
  /** How long each lost member has been unavailable. `Long` exceeds `spec.healing.notReadyAfterSeconds`. */
  lost: Record<string, 'Short' | 'Long'>;
  /** Failed nodes, by pod name. */
  deadNodes: Record<string, 'Silent' | 'OutOfService'>;
  /** The init container that a webhook adds to new pods. */
  injection?: Injection;
  /** The current template, if the operator has had the chance to see it fail. Only the invariants read this. */
  seenFailing?: { template: string; allowsTrial: boolean };
  /** Generates IDs for pods, volumes and incarnations. */
  counter: number;
  faultsLeft: number;
};

/** The model's pod template. No other spec field affects it. */
export function templateOf({ spec, status }: World): string {
  return `${status.image ?? ''} ${spec.restartedAt ?? ''} ${spec.resources.requests?.['cpu'] ?? ''}`;
}

/** Pods fail to start if their template contains this word. */
export const BROKEN = 'broken';
/** No node has this many CPUs. */
export const TOO_MANY_CPUS = '32000';

export function neverStarts(template: string): boolean {
  return template.includes(BROKEN) || template.includes(TOO_MANY_CPUS);
}

/** Whether nothing keeps a pod from starting. Such a pod starts before any timeout expires. */
export function isAboutToStart(world: World, name: string): boolean {
  const pod = world.pods[name];
  if (pod?.phase !== 'Starting' || world.deadNodes[name] !== undefined) return false;
  return pod.injected === undefined && !neverStarts(pod.template);
}

export function directoryOf(world: World, name: string): Directory | null {
  const volume = world.volumes[`data-${name}`];
  const pod = world.pods[name];
  return volume !== undefined && pod?.volume === volume.id ? volume.directory : null;
}

/** Whether the member's process is running, in any state. */
export function runs(world: World, name: string): boolean {
  const pod = world.pods[name];
  return (
    pod !== undefined &&
    pod.phase !== 'Starting' &&
    world.deadNodes[name] === undefined &&
    directoryOf(world, name) !== null
  );
}

export function clusterIdOf(directory: Directory): string | null {
  const { grant } = directory;
  if (grant === null) return null;
  return grant.kind === 'Founder' ? grant.record.cluster_id : grant.clusterId;
}

/** Whether a configuration member is running with its data. */
export function isAlive(world: World, clusterId: string, member: ApiMember): boolean {
  const directory = directoryOf(world, member.name);
  if (directory === null || !runs(world, member.name) || directory.isDamaged) return false;
  return directory.incarnation === member.incarnation && clusterIdOf(directory) === clusterId && directory.hasState;
}

export function votersOf(raft: Raft): ApiMember[] {
  return raft.members.filter(({ role }) => role === 'Voter');
}

export function hasQuorum(world: World, clusterId: string): boolean {
  const raft = world.rafts[clusterId];
  if (raft === undefined) return false;
  const voters = votersOf(raft);
  return voters.filter((member) => isAlive(world, clusterId, member)).length >= Math.floor(voters.length / 2) + 1;
}

/** The leader's ID: the previous leader if it can still lead, otherwise the first live voter. 0 if there is none. */
export function leaderIn(world: World, clusterId: string): number {
  const raft = world.rafts[clusterId];
  if (raft === undefined || !hasQuorum(world, clusterId)) return 0;
  const alive = votersOf(raft).filter(
    (member) => isAlive(world, clusterId, member) && world.pods[member.name]?.phase === 'Running',
  );
  const candidates = alive.length > 0 ? alive : votersOf(raft).filter((member) => isAlive(world, clusterId, member));
  return candidates.find(({ id }) => id === raft.leader)?.id ?? candidates[0]!.id;
}

export function newWorld(spec: RaftClusterSpec, faults: number): World {
  return {
    spec,
    uid: 'u',
    status: {},
    hasFinalizer: false,
    isDeleting: false,
    isGone: false,
    sets: { Voters: null, Readers: null },
    pods: {},
    volumes: {},
    rafts: {},
    lost: {},
    deadNodes: {},
    counter: 1,
    faultsLeft: faults,
  };
}
