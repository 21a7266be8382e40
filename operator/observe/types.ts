/**
 * Everything that a pass of the operator knows: read from Kubernetes and from the members, then frozen. `decide`,
 * `resources` and `status` see nothing else, so a decision can be replayed from one value.
 *
 * A slot is a place for one member: an ordinal of one of the two StatefulSets. Its pod and its volume come and go; the
 * member that lives in it is known by the incarnation of the volume, never by the ordinal.
 */

import type { ApiCluster, ApiStatus } from '../../client/types.ts';
import type { RaftBackupStatus } from '../api/backup.ts';
import type { SetName } from '../api/names.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import type { RaftCluster } from '../api/types.ts';
import type { BackupReport } from './backup-report.ts';
import type { FetchedSnapshot } from './fetched-snapshot.ts';

export type Observed = {
  /** The wall clock of this pass. Thresholds compare it with times written in objects. */
  readonly nowMs: number;
  readonly cluster: RaftCluster;
  /** The operator's own image: clusters that name none run it, once it is their turn. */
  readonly operatorImage: string;
  /** The version of that image. */
  readonly operatorVersion: string;
  /** Hashes of the pod templates that there shall be, with the image in status. A pod with another hash is outdated. */
  readonly templateHashes: Readonly<Record<SetName, string>>;
  readonly sets: Readonly<Record<SetName, SetView | null>>;
  /** All slots that have a pod, a volume, or are asked for by a StatefulSet; sorted by set and ordinal. */
  readonly slots: readonly Slot[];
  /**
   * The members and their roles, read linearizably from a member of the cluster id in the status or, without one there,
   * of the only one that was seen. Null when nobody could answer.
   */
  readonly configuration: ApiCluster | null;
  /** Why there is no configuration, for the reader. */
  readonly configurationError: string | null;
  /** Whether the members hold the same keys, as they told. */
  readonly comparison: Comparison;
  /**
   * The node with which the quorum would go. Null when there is none, and when there are too few voters to survive the
   * loss of any.
   */
  readonly criticalNode: CriticalNode | null;
  /** The pod that restores the archive with which the cluster begins; null when there is none. */
  readonly restorer: RestorerView | null;
  readonly pdb: { readonly minAvailable: number; readonly disruptionsAllowed: number } | null;
  /** The objects that the API server refuses to write, as far as is known. */
  readonly refused: readonly RefusedWrite[];
  /** The actions whose last attempt did not succeed. */
  readonly blocked: readonly BlockedAction[];
  /** Whether the namespace is being deleted: then nothing is created, and nothing waits for a quorum. */
  readonly isNamespaceTerminating: boolean;
  /** Another cluster that is taking the operator's image now, or is not well after that: this one waits its turn. */
  readonly rollingElsewhere: string | null;
} & MonitoringContext;

export type BlockedAction = {
  /** Identifies the action: see `actionKey`. */
  readonly key: string;
  readonly kind: string;
  /** The action as a phrase that follows "could not". */
  readonly task: string;
  /**
   * - `Refused`: the API server rejects it, for example because of a quota or an admission policy.
   * - `Ineffective`: the API server accepts it again and again, but nothing changes.
   * - `Deferred`: a member or a PodDisruptionBudget does not allow it yet, which is normal.
   * - `Failed`: any other error.
   */
  readonly cause: 'Refused' | 'Ineffective' | 'Deferred' | 'Failed';
  /** The error message, without the parts that differ between attempts. */
  readonly problem: string;
  /** A sentence that tells the user what to do; null if there is no advice. */
  readonly advice: string | null;
  /** The number of consecutive attempts that ended with this cause. */
  readonly attempts: number;
};

/**
 * The result of the members' comparison. After a compaction the leader compares the hashes of all keys. A member that
 * differs from a quorum is marked (alarm CORRUPT), and from then on all members refuse writes.
 */
export type Comparison =
  /** No member of the cluster answers, or they are of a version that compares nothing. */
  | { readonly kind: 'NotTold' }
  /** No member is marked. */
  | { readonly kind: 'Equal' }
  | {
      readonly kind: 'Differs';
      /** Names of the members that are marked. */
      readonly members: readonly string[];
      /** Whether a quorum holds the same keys. If not, nobody knows whose keys are wrong. */
      readonly isDecided: boolean;
    };

/** The kinds that the operators of Prometheus and Grafana have brought, and the alerts that the chart has. */
export type MonitoringContext = {
  readonly hasPodMonitors: boolean;
  readonly hasPrometheusRules: boolean;
  readonly hasGrafanaDashboards: boolean;
  /**
   * Whether the chart brings alerts about the members of all clusters. A cluster that leaves them to Auto then brings
   * none, or all would be told twice.
   */
  readonly chartBringsAlerts: boolean;
};

export type RestorerView =
  /** Its command does not run yet. */
  | { readonly kind: 'Starting' }
  | { readonly kind: 'Restoring' }
  /** The restore has failed more than once, or cannot start. `problem` is in the words of the command, or of Kubernetes. */
  | { readonly kind: 'Failed'; readonly problem: string }
  /** Founders can fetch the snapshot at this URL, which is another one for each pod: another pod may serve other bytes. */
  | { readonly kind: 'Serving'; readonly url: string };

export type SetView = {
  readonly uid: string;
  readonly resourceVersion: string;
  readonly replicas: number;
  /** The value of `spec.ordinals.start`, which is not 0 only while all but one member are kept stopped. */
  readonly start: number;
  /** The template's hash, from the annotation in its pod template. */
  readonly templateHash: string | null;
  /** When `kubectl rollout restart` was last asked for; null for never. */
  readonly restartedAt: string | null;
  /** The snapshot that the pods begin with which it makes; null for none. */
  readonly snapshot: string | null;
  /** Whether its controller has seen its present generation, so that a pod made from now on has this template. */
  readonly isObserved: boolean;
  /** The uid of the RaftCluster that controls it; null when none does. */
  readonly ownerUid: string | null;
  /** The uid of the RaftCluster that has made it, which its claim template keeps for ever. */
  readonly madeForUid: string | null;
  readonly isTerminating: boolean;
};

export type Slot = {
  readonly set: SetName;
  readonly ordinal: number;
  /** The name of the pod and of the member in it, as NAME-0 or NAME-read-0. */
  readonly name: string;
  /** The member's address in the configuration: HOST:PORT, under the headless Service. */
  readonly peerAddress: string;
  readonly pod: PodView | null;
  readonly volume: VolumeView | null;
  /** What the member in the pod says of itself; null without a pod that could be asked. */
  readonly report: MemberReport | null;
  /** What Kubernetes warns of, where it has not started the pod, or not made it. */
  readonly warning?: string;
};

export type MemberReport =
  | { readonly kind: 'Answered'; readonly status: ApiStatus }
  /** The member does not answer. `isOpening`: it is alive, and says on its health port that it still opens its data. */
  | { readonly kind: 'Unreachable'; readonly error: string; readonly isOpening?: true };

export type PodView = {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  /** The uid of the StatefulSet that controls it, which may be gone; null when none does. */
  readonly setUid: string | null;
  /** The hash of the template that it was made from. When it is not the desired one, the pod is outdated. */
  readonly templateHash: string | null;
  /** The last `kubectl rollout restart` that it has had; null for none. */
  readonly restartedAt: string | null;
  /** The image that the operator requested for the member. */
  readonly image: string | null;
  /** The image that the pod really uses, if an admission webhook has replaced the requested one. */
  readonly rewrittenImage?: string;
  /** When the member's container was killed for exceeding its memory limit, if that is how it last terminated. */
  readonly oomKilledMs?: number;
  readonly phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown';
  readonly isReady: boolean;
  readonly readyChangedMs: number | null;
  readonly createdMs: number;
  /** The time by which it should have been gone; null unless it is being deleted. */
  readonly deletionDueMs: number | null;
  /** Why the member's container waits, such as ImagePullBackOff or CrashLoopBackOff; null when it does not. */
  readonly waitingReason: string | null;
  /** The scheduler's words when it finds no node; null otherwise. */
  readonly unschedulable: string | null;
  readonly node: NodeView | null;
  /** `voter` or `learner` as the PodDisruptionBudget counts it; null on a new pod. */
  readonly roleLabel: string | null;
  /** The snapshot that was put into it to begin with, as into the pods of founders alone; null for none. */
  readonly snapshot: string | null;
  /** What that holds, as far as it is known. */
  readonly fetched: FetchedSnapshot | null;
};

/** A node with which the quorum would go. */
export type CriticalNode = {
  readonly name: string;
  /** Names of the voters that run there. */
  readonly voters: readonly string[];
  /** For each of them, names of the nodes that could take it, if they have room. */
  readonly ways: Readonly<Record<string, readonly string[]>>;
};

export type NodeView = {
  readonly name: string;
  /** The node's zone, from its label topology.kubernetes.io/zone. */
  readonly zone?: string | undefined;
  /** Whether there is still a Node object. */
  readonly exists: boolean;
  readonly isReady: boolean;
  /**
   * Whether its owner says that nothing runs there, by the taint node.kubernetes.io/out-of-service, and nothing speaks
   * against that: a node that is ready runs its pods, whatever its taints.
   */
  readonly isOutOfService: boolean;
  /** Whether the node is cordoned, or marked by whoever takes nodes away: its pods are about to be evicted. */
  readonly isCordoned: boolean;
};

/** Where the disk of a volume is. */
export type Disk =
  /** The disk is not made yet, or the operator may not read PersistentVolumes. */
  | { readonly kind: 'NotKnown' }
  /** The disk can be attached by any node, or by any of its zone. */
  | { readonly kind: 'OnNetwork' }
  | {
      readonly kind: 'InNode';
      readonly node: string;
      /** Whether the disk's node is missing or out of service; said only while the volume's pod has no node. */
      readonly isNodeGone: boolean;
    };

export type VolumeView = {
  /** The name of the PersistentVolumeClaim, as data-NAME-0. */
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly phase: 'Pending' | 'Bound' | 'Lost';
  /** Whether the claim's label names this RaftCluster. If not, it was found by its name alone. */
  readonly isLabelled: boolean;
  readonly requestedBytes: number;
  readonly capacityBytes: number | null;
  /**
   * Since when the claim's status has had FileSystemResizePending: its disk has grown, and its file system has not. A kubelet
   * mends that by itself where it can, while the pod runs.
   */
  readonly resizePendingSinceMs: number | null;
  /** Whether the storage says that it cannot give as much as the claim asks for. */
  readonly hasGrowthFailed: boolean;
  readonly canExpand: boolean;
  readonly isTerminating: boolean;
  /** Whether the volume is kept for its user after its member was removed: it is never used again, nor destroyed. */
  readonly isReleased: boolean;
  /** Whether Argo CD is told, by the operator or by its user, what to do with it. */
  readonly hasArgoCdProtection: boolean;
  readonly disk: Disk;
  /** Annotations by which a volume may be known, and destroyed: docs/internals/operator-contract.md, "Deleting a member's data". */
  readonly incarnation: string | null;
  readonly clusterId: string | null;
  readonly memberId: number | null;
  /** NAMESPACE/NAME of the RaftCluster in which it was marked; null when nobody has said. */
  readonly home: string | null;
  /** A digest of the `bootstrap.restore` that its cluster has begun with; null when that began empty, or nobody has said. */
  readonly restoredFrom: string | null;
  /**
   * The uid of the RaftCluster for which the volume was made. The volume of another one is adopted or left, never
   * wiped.
   */
  readonly ownerUid: string | null;
};

/** A run of a backup: a RaftBackup, and how far the Job has come that does it. */
export type BackupRun = {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly createdMs: number;
  /** The time of the schedule that the operator made it for; null when a user has made it. */
  readonly dueMs: number | null;
  readonly isOwned: boolean;
  readonly isTerminating: boolean;
  readonly status: RaftBackupStatus;
  readonly job: BackupJob | null;
  /** Why there is no Job, when the API server has refused it. */
  readonly refused: RefusedJob | null;
};

export type RefusedJob = {
  /** The words of the API server. */
  readonly words: string;
  /** Whether its name is that of somebody else's Job, so that trying again helps nobody. */
  readonly isNameTaken: boolean;
  readonly sinceMs: number;
  readonly triedMs: number;
};

/** `quorate backup run` in a pod. Others may live in that pod, as the proxy of a service mesh does, and never end. */
export type BackupJob = {
  readonly uid: string;
  readonly createdMs: number;
  /** How it ended: as its program did, whatever else its pod still does. */
  readonly outcome: 'Complete' | 'Failed' | null;
  /** Whether a pod of it still runs or shall start. */
  readonly isActive: boolean;
  /** Whether the program has run in its newest pod. */
  readonly hasStarted: boolean;
  /** Since when its newest pod has been there; without any the Job itself. */
  readonly startingSinceMs: number;
  /** The uid of that pod, or else of the Job. */
  readonly newestUid: string;
  /** What the last program said that has ended. */
  readonly terminationMessage: string | null;
  /** Its last words, where they are a report of success. */
  readonly report: BackupReport | null;
  /** Why its pod does not start, in the words of Kubernetes. */
  readonly waitingFor: string | null;
  /** Why Kubernetes has given it up. */
  readonly givenUpFor: string | null;
};
