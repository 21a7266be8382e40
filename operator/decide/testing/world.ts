/**
 * A small model of a RaftCluster's world as one plain value: StatefulSets, pods, volumes, the folders in them and what
 * the members have agreed on. Its moves (transitions.ts) are what Kubernetes and the members do; decisions change it (apply-decision.ts).
 */
import type { ApiBootstrap, ApiMember } from '../../../client/types.ts';
import type { SetName } from '../../api/names.ts';
import type { RaftClusterSpec, RaftClusterStatus } from '../../api/types.ts';

export type Directory = {
  incarnation: string;
  grant:
    | null
    | { kind: 'Founder'; record: ApiBootstrap; id: number }
    | { kind: 'Joiner'; clusterId: string; id: number }
    | { kind: 'Survivor'; clusterId: string; id: number };
  /** Whether the member has had its first snapshot, or was a founder. */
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
  /** The data in the volume; null until a member has started on it. */
  directory: Directory | null;
};

export type PodModel = {
  id: string;
  /** Id of the volume that the pod has mounted. */
  volume: string;
  template: string;
  phase: 'Starting' | 'Running' | 'Terminating';
  /** Whether the pod's member was told to leave the Services. */
  hasLeft?: true;
  role: 'voter' | 'learner' | null;
};

/** The state that the members of one cluster id have agreed on. */
export type Raft = {
  configIndex: number;
  members: ApiMember[];
  nextId: number;
  leader: number;
  /**
   * Ids of members whose keys are not those of a quorum, 0 when no quorum tells whose are wrong. They go with their
   * members.
   */
  marks: number[];
  /** Whether every call needs a user; absent means no. */
  isAuthEnabled?: boolean;
  /** The id of the cluster that this one follows. */
  following?: string;
  /** Whether anything was ever written, here or in the cluster that is followed. */
  hasKeys?: true;
};

export type World = {
  spec: RaftClusterSpec;
  uid: string;
  status: RaftClusterStatus;
  hasFinalizer: boolean;
  isDeleting: boolean;
  isGone: boolean;
  sets: Record<SetName, { replicas: number; start: number } | null>;
  pods: Record<string, PodModel>;
  volumes: Record<string, Volume>;
  rafts: Record<string, Raft>;
  /** For how long members have taken no part; `Long` is beyond the threshold. */
  lost: Record<string, 'Short' | 'Long'>;
  /** Nodes that have stopped, each by the name of its pod. */
  deadNodes: Record<string, 'Silent' | 'OutOfService'>;
  /** Numbers the pods, volumes and incarnations. */
  counter: number;
  faultsLeft: number;
};

/** The template of pods, as far as this model knows it: nothing else of the spec changes it. */
export function templateOf({ spec, status }: World): string {
  return `${status.image ?? ''} ${spec.restartedAt ?? ''}`;
}

/** A word that keeps pods from starting when their template has it. */
export const BROKEN = 'broken';

export function directoryOf(world: World, name: string): Directory | null {
  const volume = world.volumes[`data-${name}`];
  const pod = world.pods[name];
  return volume !== undefined && pod?.volume === volume.id ? volume.directory : null;
}

/** Whether the member's process runs, whatever it has to say. */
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

/** Whether a member of the configuration runs, with its data. */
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

/** The id of the leader: the one that led, if it can, else the first voter that is alive. 0 when there is none. */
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
