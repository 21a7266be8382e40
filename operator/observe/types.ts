/**
 * The frozen input of one reconciliation, read from Kubernetes and the members. `decide`, `resources` and `status` see
 * nothing else, so this one value is enough to reproduce a decision.
 *
 * An instance is the place for one member: an ordinal in one of the two StatefulSets. The instance's pod and volume can be
 * replaced, so the ordinal does not identify a member. A member is identified by its incarnation, the unique ID of the
 * data directory on its volume.
 */

import type { ApiCluster } from '../../client/api/membership.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import type { RaftBackupStatus } from '../api/backup.ts';
import type { SetName } from '../api/names.ts';
import type { LabelSelector } from '../api/network-policy.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import type { BackupCheckStatus, RestoreStatus } from '../api/restore-status.ts';
import type { RaftCluster } from '../api/types.ts';
import type { PersistentVolume } from '../kube/kinds.ts';
import type { BackupReport } from './jobs/backup-report.ts';
import type { FetchedSnapshot } from './pods/fetched-snapshot.ts';

export type Observed = {
  /** The wall-clock time of the observation. Thresholds compare it with timestamps in objects. */
  readonly nowMs: number;
  readonly cluster: RaftCluster;
  readonly origin: Origin;
  /** What keeps the members from starting on etcd's volumes. Set only until their StatefulSet exists. */
  readonly importBlockers?: readonly string[];
  /** The operator's image. Clusters without `spec.image` upgrade to it one at a time. */
  readonly operatorImage: string;
  /** The version of that image. */
  readonly operatorVersion: string;
  /** The newest data format that this image supports. */
  readonly operatorFormat: number;
  /**
   * The hashes of the desired pod templates, built with the image in the status. A pod with another hash is outdated.
   */
  readonly templateHashes: Readonly<Record<SetName, string>>;
  /** Why a member of the operator's version would reject `spec.config.settings`. */
  readonly settingsError?: string | undefined;
  readonly sets: Readonly<Record<SetName, SetView | null>>;
  /** All instances that have a pod or a volume or are in a StatefulSet's range, sorted by set and ordinal. */
  readonly instances: readonly ObservedInstance[];
  /**
   * The members and their roles, read linearizably from the cluster whose ID is in the status. If the status has no ID,
   * they are read from the only cluster observed. Null if no member could respond.
   */
  readonly configuration: ApiCluster | null;
  /** Why the configuration could not be read. */
  readonly configurationError: string | null;
  /** The result of the members' consistency check. */
  readonly comparison: Comparison;
  /**
   * The node whose failure would lose quorum. Null if there is none, or if there are too few voters to tolerate any
   * failure.
   */
  readonly criticalNode: CriticalNode | null;
  /** What the successors of the members on unready nodes would lack. Only with `healing.deadNodeAfterSeconds`. */
  readonly successors?: readonly {
    readonly name: string;
    readonly lacks: SuccessorNeed | null;
    readonly isMovable?: boolean;
  }[];
  /** The dry runs of deleting the claims on dead nodes. `refusal` is null if the API server accepts the deletion. */
  readonly claimDeletions?: readonly { readonly name: string; readonly refusal: string | null }[];
  readonly quorumZone?: QuorumZone | undefined;
  /** The pod that restores the bootstrap archive; null if there is none. */
  readonly restorer: RestorerView | null;
  /** The check for existing backups. Present only in the operator, and only before the bootstrap. */
  readonly backupCheck?: BackupCheckView | undefined;
  /** The status of the RaftBackup that a restore takes before it deletes the cluster. */
  readonly lastBackup?: RaftBackupStatus | undefined;
  /** Whether the pod of that RaftBackup is running. */
  readonly isLastBackupReady?: boolean;
  /** The RaftBackup whose Job is running. Looked up only for a requested restore. */
  readonly runningBackup?: string | undefined;
  /** Why the members' volumes cannot be replaced with new ones. Looked up only for a requested restore. */
  readonly volumeObstacle?: string | undefined;
  /** The state of the Job that tests the spec's pod template. Absent if the operator cannot run Jobs. */
  readonly templateTest?: TemplateTest;
  /** Whether the Job that marks a former source as replaced has succeeded. Absent if the operator cannot run Jobs. */
  readonly isSourceMarked?: boolean;
  /** The follower's last exit. Looked up only while `status.follow.awaitsFence` is set. */
  readonly followerExit?: FollowerExit | undefined;
  readonly access: AccessView;
  readonly pdb: { readonly minAvailable: number; readonly disruptionsAllowed: number } | null;
  /** The objects that the API server is known to refuse. */
  readonly refused: readonly RefusedWrite[];
  /** The actions whose last attempt did not succeed. */
  readonly blocked: readonly BlockedAction[];
  /** Whether the namespace is being deleted. If so, the operator creates nothing and does not wait for quorum. */
  readonly isNamespaceTerminating: boolean;
  /**
   * Another cluster that is upgrading to the operator's image, or is unhealthy after doing so. This cluster waits for
   * it.
   */
  readonly rollingElsewhere: string | null;
} & MonitoringContext;

/** The objects that determine who can connect. */
export type AccessView = {
  /** NAMESPACE/NAME of an allowed RaftUser that has a login. Looked up only while `spec.authentication` is unset. */
  readonly raftUser: string | null;
  /** Null if NetworkPolicies cannot be listed. */
  readonly policies: PoliciesView | null;
  /** Whether the spec asks for a NodePort or LoadBalancer, and the client Service already is one. */
  readonly isExposed: boolean;
};

export type PoliciesView = {
  /** Whether NAME-default-access exists. */
  readonly hasDefault: boolean;
  /** Whether the policy for `spec.networkPolicy` exists. */
  readonly hasDeclared: boolean;
  /** Sorted by name. */
  readonly others: readonly OtherPolicy[];
};

/** A user's ingress policy that selects members, the restore pod or the log archiver. */
export type OtherPolicy = {
  readonly name: string;
  readonly podSelector: LabelSelector;
  /** How many pods of each StatefulSet it selects. */
  readonly selects: Readonly<Record<SetName, 'None' | 'Some' | 'All'>>;
  readonly admits: AdmittedClients;
};

/** The clients that a policy lets reach a member. `Outsiders`: some that may be outside the namespace. */
export type AdmittedClients = 'None' | 'SameNamespace' | 'Outsiders' | 'Everyone';

/** See successor.ts. */
export type SuccessorNeed =
  | 'AllowedNode'
  | 'StorageInformation'
  | 'NodeWithoutVoter'
  | 'ZoneWithoutQuorum'
  | 'ZoneSpread'
  | 'LargerNode'
  | 'Volume'
  | 'DelayedBinding'
  | 'UncontestedVolume';

/** What the annotation `quorate.dev/bootstrapped` says about a RaftCluster. */
export type Origin =
  | { readonly kind: 'Marked' }
  | { readonly kind: 'Unmarked' }
  /** It is the restored copy of a RaftCluster that had data, and the operator has not found that data yet. */
  | { readonly kind: 'Restored'; readonly missingSecrets: readonly string[] };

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
 * The result of the consistency check, in which the leader compares the members' hashes of all keys. A
 * member that differs from the majority gets a CORRUPT alarm, and all members then reject writes.
 */
export type Comparison =
  /** No member responds, or their version has no consistency check. */
  | { readonly kind: 'Unknown' }
  /** No member has an alarm. */
  | { readonly kind: 'Equal' }
  | {
      readonly kind: 'Differs';
      /** The names of the members with an alarm. */
      readonly members: readonly string[];
      /** Whether a majority has the same data. If not, it is unknown which members are corrupt. */
      readonly isDecided: boolean;
    };

/** Which Prometheus and Grafana CRDs are installed, and whether the Helm chart provides alerts. */
export type MonitoringContext = {
  readonly hasPodMonitors: boolean;
  readonly hasPrometheusRules: boolean;
  readonly hasGrafanaDashboards: boolean;
  /**
   * Whether the chart provides member alerts for all clusters. If so, `Auto` creates no per-cluster alerts, which would
   * be duplicates.
   */
  readonly chartInstallsAlerts: boolean;
};

export type RestorerView =
  /** The command has not started yet. */
  | { readonly kind: 'Starting' }
  | { readonly kind: 'Restoring' }
  /** The restore has failed more than once or cannot start. `problem` comes from the command or from Kubernetes. */
  | { readonly kind: 'Failed'; readonly problem: string; readonly hasExited?: true }
  /**
   * The initial members can fetch the snapshot from this URL. Each restore pod has its own URL, because two restores of
   * one archive can differ. Only a restore of the cluster's own backups reports its `state`.
   */
  | { readonly kind: 'Serving'; readonly url: string; readonly state?: NonNullable<RestoreStatus['target']> };

export type BackupCheckView =
  /** `problem`: why the last attempt failed, or why the pod does not start. */
  | { readonly kind: 'Pending'; readonly problem: string | null }
  /** The command has succeeded, but its report is missing or unparsable, so backups may exist. */
  | { readonly kind: 'Unreported' }
  | { readonly kind: 'Done'; readonly found: BackupCheckStatus };

export type TemplateTest =
  | { readonly kind: 'NoPod' | 'NoCapacity' | 'Running' | 'StandInRunning' | 'Passed' }
  /** No node is large enough, or an autoscaler has announced one. `otherwise` applies if none arrives. */
  | { readonly kind: 'AwaitsNode'; readonly otherwise: TemplateTest }
  | { readonly kind: 'Failing'; readonly reason: string; readonly message: string };

export type ProvenTemplate = {
  readonly hash: string;
  /** The newest data format that the template's image supports. */
  readonly format: number;
};

export type SetView = {
  readonly uid: string;
  readonly resourceVersion: string;
  readonly replicas: number;
  /**
   * The value of `spec.ordinals.start`. It is nonzero only during a quorum recovery, in which one member runs alone.
   */
  readonly start: number;
  /** The template's hash, from the annotation in its pod template. */
  readonly templateHash: string | null;
  /** The template that the StatefulSet's annotation saves. */
  readonly proven?: ProvenTemplate;
  /** Set if the spec requests more resources than that template. */
  readonly hasRaisedRequest?: true;
  /** The last restart request of `kubectl rollout restart` or Reloader; null if there was none. */
  readonly restartedAt: string | null;
  /** The snapshot that new pods restore; null for none. */
  readonly snapshot: string | null;
  /** Whether the controller has observed the current generation, so that new pods use this template. */
  readonly isObserved: boolean;
  /** The UID of the controlling RaftCluster; null if there is none. */
  readonly ownerUid: string | null;
  /** Set if new pods reject clients while authentication is disabled. */
  readonly requiresAuth?: true;
  /** Set if new pods reject clients without a trusted certificate, also after a return to the saved template. */
  readonly requiresCertificates?: true;
  /** The UID of the RaftCluster that its pod template was made for. */
  readonly madeForUid: string | null;
  /** The UID of the RaftCluster that its claim template was made for. */
  readonly claimOwnerUid?: string | undefined;
  /** The StorageClass that its claim template names, if any. It can differ from the spec's. */
  readonly claimClass?: string;
  readonly isTerminating: boolean;
};

export type ObservedInstance = {
  readonly set: SetName;
  readonly ordinal: number;
  /** The name of the pod and its member, such as NAME-0 or NAME-read-0. */
  readonly name: string;
  /** The member's address in the configuration: HOST:PORT, under the headless Service. */
  readonly peerAddress: string;
  readonly pod: PodView | null;
  readonly volume: VolumeView | null;
  /** The member's own report; null if there is no pod to query. */
  readonly report: MemberReport | null;
  /** The Kubernetes warning that explains why the pod was not created or started. */
  readonly warning?: PodWarning;
};

/** The node of the instance's pod or, while no pod is scheduled, of its local disk. */
export function findHomeNode({ pod, volume }: Pick<ObservedInstance, 'pod' | 'volume'>): NodeView | null {
  return pod?.node ?? (volume?.disk.kind === 'InNode' ? volume.disk.host : null) ?? null;
}

export type PodWarning = {
  /**
   * For a pod that was not created:
   * - `QuotaExceeded`: a ResourceQuota has no room for the pod or its claim.
   * - `ClaimRefused`, `PodRefused`: the API server rejects that object for another reason.
   *
   * For a pod that does not start:
   * - `DiskAttach`, `DiskMount`: that step fails for the member's own disk. No other cause counts against the disk.
   * - `StorageDriver`: the disk's CSI driver is missing, down or misconfigured.
   * - `MissingObject`: a Secret, a ConfigMap or one of their keys does not exist.
   * - `MissingVolumeSource`: another volume refers to something that does not exist, such as a SecretProviderClass.
   * - `MissingRuntime`: the node lacks the handler of the runtime class.
   */
  readonly cause:
    | 'QuotaExceeded'
    | 'ClaimRefused'
    | 'PodRefused'
    | 'DiskAttach'
    | 'DiskMount'
    | 'StorageDriver'
    | 'MissingObject'
    | 'MissingVolumeSource'
    | 'MissingRuntime'
    | 'Unknown';
  readonly message: string;
  /** When Kubernetes first reported this cause. For a disk, the time during an outage of its driver is excluded. */
  readonly sinceMs: number;
  /** When Kubernetes last reported this cause. */
  readonly lastMs: number;
};

/** Why the scheduler rejects a node. Taints are omitted, because most clusters have tainted nodes at all times. */
export type SchedulingCause =
  | 'InsufficientResources'
  | 'TooManyPods'
  | 'HostPortTaken'
  | 'AntiAffinity'
  | 'TopologySpread'
  | 'NodeSelector'
  | 'Cordoned'
  | 'UnboundClaim';

export type Unschedulable = {
  /** Each applies to at least one node. Empty if the cause is unknown. */
  readonly causes: readonly SchedulingCause[];
  /** The topology keys of the required spreads that some nodes lack as labels. */
  readonly missingLabels?: readonly string[];
  readonly message: string;
};

export type ContainerProblem = {
  /** A `Starting` container runs, but has not finished or is not ready. */
  readonly cause: 'Failing' | 'Starting';
  /** A phrase that names the container and its pod. */
  readonly message: string;
};

/** `Closed`: the member closed a TLS connection without a response, as it does for a rejected client certificate. */
export type TlsFailure = 'Certificate' | 'Closed';

export type MemberReport =
  | { readonly kind: 'Responded'; readonly status: ApiStatus }
  /** The member does not respond. `isOpening`: its health port reports that it is still opening its data. */
  | {
      readonly kind: 'Unreachable';
      readonly error: string;
      readonly isOpening?: true;
      readonly tlsFailure?: TlsFailure;
    };

export type PodView = {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  /** The UID of the controlling StatefulSet, which may no longer exist; null if there is none. */
  readonly setUid: string | null;
  /** The UID of the RaftCluster that its template was made for. Operators before 0.3.0 did not record it. */
  readonly madeForUid?: string;
  /** Set if the member rejects clients while authentication is disabled. */
  readonly requiresAuth?: true;
  /** Set if the member rejects clients without a trusted certificate. */
  readonly requiresCertificates?: true;
  /** The name of an unfinished init container that another program has added to the pod. */
  readonly foreignInitContainer?: string;
  /** When the pod was last scheduled or initialized, or a container started. A crash loop of the member is ignored. */
  readonly advancedMs?: number;
  /** The hash of the pod's template. The pod is outdated if this differs from the desired hash. */
  readonly templateHash: string | null;
  /** The last restart request that the pod reflects; null for none. */
  readonly restartedAt: string | null;
  /** The image that the operator requested for the member. */
  readonly image: string | null;
  /** The image that the pod really uses, if an admission webhook has replaced the requested one. */
  readonly rewrittenImage?: string;
  /** When the member's container was killed for exceeding its memory limit, if that is how it last terminated. */
  readonly oomKilledMs?: number;
  /** The memory limit of the member's container, which a LimitRange or a webhook may have set. */
  readonly memoryLimit?: string;
  /** The error with which the member's container exited, unless it is running again. */
  readonly exitMessage?: string;
  /** Set if that error is a lack of file permissions. */
  readonly lacksFileAccess?: true;
  /** When Node.js failed to start in the member's container, if that is how it last terminated. */
  readonly runtimeFailedMs?: number;
  /** Why the last download of the bootstrap snapshot failed. It explains the pod's state, and permits nothing. */
  readonly fetchError?: string;
  /** How another container keeps the pod from starting or from becoming ready. */
  readonly containerProblem?: ContainerProblem;
  readonly phase: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown';
  readonly isReady: boolean;
  readonly readyChangedMs: number | null;
  readonly createdMs: number;
  /** The deadline for the pod to terminate; null unless it is being deleted. */
  readonly deletionDueMs: number | null;
  /** Set if the pod is deleted without a grace period, and a finalizer keeps it. */
  readonly awaitsFinalizer?: true;
  /** Why the member's container is waiting, such as ImagePullBackOff or CrashLoopBackOff; null if it is not. */
  readonly waitingReason: string | null;
  /** Null unless the scheduler has rejected the pod. */
  readonly unschedulable: Unschedulable | null;
  readonly node: NodeView | null;
  /** `voter` or `learner` as the PodDisruptionBudget counts it; null on a new pod. */
  readonly roleLabel: string | null;
  /** The snapshot that the pod restores; null for none. Only initial members have one. */
  readonly snapshot: string | null;
  /** The contents of that snapshot, if known. */
  readonly fetched: FetchedSnapshot | null;
};

/** A node whose failure would lose quorum. */
export type CriticalNode = {
  readonly name: string;
  /** The names of the voters on this node. */
  readonly voters: readonly string[];
  /** For each voter, the nodes that could run it if they have capacity. */
  readonly candidateNodes: Readonly<Record<string, readonly string[]>>;
  /** Set if there are too few nodes for any placement to survive the loss of one. */
  readonly lacksNodes?: boolean;
};

/** A zone that holds a quorum, although the voters could span three zones. */
export type QuorumZone = { readonly name: string; readonly voters: readonly string[] };

export type NodeView = {
  readonly name: string;
  /** The node's zone, from its label topology.kubernetes.io/zone. */
  readonly zone?: string | undefined;
  /** Whether there is still a Node object. */
  readonly exists: boolean;
  readonly isReady: boolean;
  /** When the node became ready. Set only while it is. */
  readonly readySinceMs?: number;
  /** When the node stopped being ready. Set only while its Node object says so. */
  readonly unreadySinceMs?: number;
  /**
   * Whether the node has the node.kubernetes.io/out-of-service taint and is not ready. A ready node runs its pods
   * regardless of its taints.
   */
  readonly isOutOfService: boolean;
  /** Whether the node is cordoned or tainted for removal, so that its pods are about to be evicted. */
  readonly isCordoned: boolean;
};

/**
 * The location of a volume's disk. `isStranded`: the Node objects show that no ready node can attach the disk, as in a
 * zone outage. It is reported only while the volume's pod is unscheduled.
 */
export type Disk =
  /** The disk is not provisioned yet, or the operator may not read PersistentVolumes. */
  | { readonly kind: 'NotKnown' }
  /** Any node, or any node in the disk's zone, can attach the disk. */
  | { readonly kind: 'OnNetwork'; readonly isStranded?: true; readonly affinity?: DiskAffinity }
  | {
      readonly kind: 'InNode';
      readonly node: string;
      /** Whether the disk's node is missing or out of service. Reported only while the volume's pod is unscheduled. */
      readonly isNodeGone: boolean;
      /** Set if that node is missing, and not only out of service. */
      readonly isNodeDeleted?: true;
      /** The disk's node. Reported only while the volume has no scheduled pod. */
      readonly host?: NodeView;
      /** The volume's pod is bound to another node. */
      readonly isPodElsewhere?: true;
      readonly isStranded?: true;
    };

/** Selects the nodes that can attach a disk. */
export type DiskAffinity = NonNullable<NonNullable<NonNullable<PersistentVolume['spec']>['nodeAffinity']>['required']>;

export type VolumeView = {
  /** The name of the PersistentVolumeClaim, such as data-NAME-0. */
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly createdMs?: number;
  readonly phase: 'Pending' | 'Bound' | 'Lost';
  /** Whether the claim's label names this RaftCluster. If not, it was found by its name alone. */
  readonly isLabelled: boolean;
  /** The other application that the claim's labels name, unless they also name this RaftCluster. */
  readonly otherApplication?: string;
  /** Set if the claim was never bound, and names no disk or other source of data. */
  readonly isBlank?: true;
  /** Whether the operator annotated this very claim, not one that it was copied from. Absent before it is annotated. */
  readonly isOriginal?: boolean;
  /** Whether the claim is a copy, whose data may be older than what clients have seen. Absent without evidence. */
  readonly isCopy?: boolean | undefined;
  /** The revision that the cluster must reach, because this volume was restored from a copy. */
  readonly minRevision?: number;
  /** Absent if the claim names no StorageClass. */
  readonly storageClass?: { readonly name: string; readonly isMissing: boolean };
  readonly requestedBytes: number;
  readonly capacityBytes: number | null;
  /**
   * The time since which the claim has had the condition FileSystemResizePending: the disk has expanded, but the file
   * system has not. Where supported, the kubelet resizes the file system while the pod runs.
   */
  readonly resizePendingSinceMs: number | null;
  /** Whether the storage reports that it cannot provide the requested size. */
  readonly hasGrowthFailed: boolean;
  readonly canExpand: boolean;
  readonly isTerminating: boolean;
  /** Whether the volume is retained after its member was removed. Such a volume is never reused or deleted. */
  readonly isReleased: boolean;
  /** Whether the operator or the user has set Argo CD options on the volume. */
  readonly hasArgoCdProtection: boolean;
  readonly disk: Disk;
  /** The name of the PersistentVolume; absent until the claim has one. */
  readonly diskName?: string;
  /**
   * The identity of the volume's data, from its annotations. The operator checks it before deleting the volume. See
   * docs/internals/membership-protocol.md, "Deleting a member's data".
   */
  readonly incarnation: string | null;
  readonly clusterId: string | null;
  readonly memberId: number | null;
  /** NAMESPACE/NAME of the RaftCluster that annotated the volume; null if not recorded. */
  readonly home: string | null;
  /** A digest of the cluster's `bootstrap.restore`; null if the cluster started empty or it is not recorded. */
  readonly restoredFrom: string | null;
  /**
   * The UID of the RaftCluster that the volume was created for or adopted by. The operator never wipes a volume that
   * has the UID of another RaftCluster.
   */
  readonly ownerUid: string | null;
};

/** A backup run: a RaftBackup and the progress of its Job. */
export type BackupRun = {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly createdMs: number;
  /** The scheduled time; null if a user created the run. */
  readonly dueMs: number | null;
  /** The scope in which it started; null if it has not started, or if a release before 0.14.0 started it. */
  readonly stamp: string | null;
  /** Whether it is the last backup of a restore. */
  readonly isLast: boolean;
  readonly isOwned: boolean;
  readonly isTerminating: boolean;
  readonly status: RaftBackupStatus;
  /** The final status, as recorded in an annotation; null if there is none. */
  readonly result: RaftBackupStatus | null;
  /** Whether the object was created again from a saved copy. */
  readonly isRestored: boolean;
  readonly job: BackupJob | null;
  /** Set if the API server refused to create the Job. */
  readonly refused: RefusedJob | null;
};

export type RefusedJob = {
  /** The API server's message. */
  readonly errorMessage: string;
  /** Whether an unrelated Job has the same name, so that retrying is pointless. */
  readonly isNameTaken: boolean;
  readonly sinceMs: number;
  readonly retryAtMs: number;
};

/** A Job that runs `quorate backup run`. Its pod may have sidecars that never exit, such as a service mesh proxy. */
export type BackupJob = {
  readonly uid: string;
  readonly createdMs: number;
  /** The command's outcome, regardless of any sidecars. */
  readonly outcome: 'Complete' | 'Failed' | null;
  /** Whether a pod is running or about to start. */
  readonly isActive: boolean;
  /** Whether the command has started in the newest pod. */
  readonly hasStarted: boolean;
  /** The creation time of the newest pod, or of the Job if it has no pod. */
  readonly startingSinceMs: number;
  /** The UID of the newest pod, or else of the Job. */
  readonly newestUid: string;
  /** The termination message of the last command that exited. */
  readonly terminationMessage: string | null;
  /** The parsed termination message of a successful command. */
  readonly report: BackupReport | null;
  /** Why the pod does not start, as reported by Kubernetes. */
  readonly waitingFor: string | null;
  /** Why Kubernetes marked the Job as failed. */
  readonly givenUpFor: string | null;
};

export type FollowerExit = { readonly atMs: number; readonly hasSucceeded: boolean };
