/**
 * What each cause of a member's state permits, and after how long. diagnosis.ts assigns the cause. A row only permits an
 * action: the rules and the gate still check the quorum, the rollout, and whether the claim holds the member's data.
 */

export type CausePolicy = {
  readonly description: string;
  /**
   * When the member may get a new volume.
   * - `AfterTimeout`: after the healing timeout (lost-members.ts), once the pod templates are ruled out.
   * - `AfterDiskTimeout`: once the disk's node has been gone for the healing timeout.
   * - `OnDeadNode`: after `healing.deadNodeAfterSeconds`, if it is set (gate/dead-node.ts).
   */
  readonly replacement: 'Never' | 'AtOnce' | 'AfterTimeout' | 'AfterDiskTimeout' | 'OnDeadNode';
  /**
   * When the data is already gone, so that the replacement is exempt from `healing.maxReplacementsPerHour`. A node that
   * is only out of service may return with its disk.
   */
  readonly exemption?: 'Always' | 'IfNodeDeleted';
  /**
   * When a voter counts toward the offer of a quorum recovery. `UnlessTemplate`: after the healing timeout, unless the
   * members that respond have another pod template.
   */
  readonly recovery: 'Never' | 'AtOnce' | 'AfterTimeout' | 'UnlessTemplate';
  /** The timeouts that apply in a rollout; null if no pod template would change the member's state. */
  readonly start: StartKind | null;
};

/**
 * After `trialMs`, the cause counts against a new template. After `repairMs`, an outdated member tries the new template.
 * For an error, that is the shortest healing timeout, so that the template is tried before a volume is given up.
 */
export const startTimeouts = {
  Error: { trialMs: 30_000, repairMs: 10_000 },
  Silent: { trialMs: 60_000, repairMs: 60_000 },
  Busy: { trialMs: 600_000, repairMs: 60_000 },
  Capacity: { trialMs: 600_000, repairMs: 10_000 },
  Loading: { trialMs: 3_600_000, repairMs: 60_000 },
} as const;

export type StartKind = keyof typeof startTimeouts;

/** Members do not report the progress of a snapshot, so only time tells a long transfer from one that keeps restarting. */
export const MAX_TRANSFER_HOURS = 6;

/** Further replacements of the same member count toward the limit, so that a disk that keeps nothing causes no loop. */
export const MAX_EXEMPTIONS_PER_HOUR = 3;

export const causes = {
  // A quorum lists the member with data that its volume lacks.
  DataReplaced: {
    description: 'The volume holds another data directory than the one with which the member joined.',
    replacement: 'AtOnce',
    exemption: 'Always',
    recovery: 'AtOnce',
    start: null,
  },
  DirectoryDeleted: {
    description: 'The member runs, but its data directory was deleted.',
    replacement: 'AtOnce',
    recovery: 'Never',
    start: null,
  },
  NothingToImport: {
    description: 'The member missed the import from etcd, and its volume has no data to import.',
    replacement: 'AtOnce',
    recovery: 'AtOnce',
    start: null,
  },
  SnapshotMissed: {
    description: 'An initial member never restored the snapshot, and its pod no longer has it.',
    replacement: 'AtOnce',
    recovery: 'AtOnce',
    start: null,
  },

  // The member is known to run.
  Serving: {
    description: 'The member responds, and its pod is ready.',
    replacement: 'Never',
    recovery: 'Never',
    start: null,
  },
  DataUnusable: {
    description: 'The member is parked as `Damaged`, `Removed` or `NotAMember`.',
    replacement: 'AtOnce',
    recovery: 'AtOnce',
    start: null,
  },
  ForeignData: {
    description: 'The member is parked as `ForeignCluster`. It may hold the only copy of some writes.',
    replacement: 'Never',
    recovery: 'AtOnce',
    start: null,
  },
  NoData: {
    description: 'The member is empty, and waits to bootstrap or join.',
    replacement: 'Never',
    recovery: 'AtOnce',
    start: null,
  },
  BetweenRuns: {
    description: 'The member is parked as `Starting` or `Stopped`.',
    replacement: 'Never',
    recovery: 'AfterTimeout',
    start: null,
  },
  ImageTooOld: {
    description: 'The member is parked as `NewerFormat`.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Error',
  },
  NodeDisconnected: {
    description: 'The member runs, but its node is not ready.',
    replacement: 'Never',
    recovery: 'Never',
    start: null,
  },
  ReceivingSnapshot: {
    description: `The leader is sending the member a snapshot, and its pod has been unready for less than ${MAX_TRANSFER_HOURS} hours.`,
    replacement: 'Never',
    recovery: 'Never',
    start: null,
  },
  Joining: {
    description: 'The member is joining.',
    replacement: 'Never',
    recovery: 'Never',
    start: null,
  },
  JoinBlocked: {
    description: 'The member joins from an outdated pod, and has had no contact with the leader for a minute.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Silent',
  },
  SidecarFailing: {
    description: 'The member runs, but Kubernetes reports an error of its pod.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Error',
  },
  CertificateError: {
    description: 'The TLS handshake between the operator and the member fails.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Silent',
  },
  ReadyButUnreachable: {
    description: 'The pod is ready, but the operator cannot reach the member, as behind a NetworkPolicy or a mesh.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Silent',
  },
  NoQuorum: {
    description: 'The member waits for other voters or for an election.',
    replacement: 'Never',
    recovery: 'Never',
    start: null,
  },
  NoLeader: {
    description: 'The member finds no leader, although enough voters run.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Silent',
  },
  CatchingUp: {
    description: 'The member knows the leader, but its pod is not ready yet.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Busy',
  },

  // The member has no pod on a ready node.
  Stopped: {
    description: 'The StatefulSet requests no pod, as after an interrupted recovery.',
    replacement: 'Never',
    recovery: 'AfterTimeout',
    start: null,
  },
  PodMissing: {
    description: 'The StatefulSet has not created the pod or its claim.',
    replacement: 'Never',
    recovery: 'Never',
    start: null,
  },
  PodRefused: {
    description: 'The API server rejects the pod.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Error',
  },
  NodeLost: {
    description: 'The node is not ready, and the member does not respond.',
    replacement: 'OnDeadNode',
    recovery: 'AfterTimeout',
    start: null,
  },
  LocalDiskGone: {
    description: 'The node with the local disk is deleted or out of service.',
    replacement: 'AfterDiskTimeout',
    exemption: 'IfNodeDeleted',
    recovery: 'AfterTimeout',
    start: null,
  },
  DiskStranded: {
    description:
      'No ready node can attach the disk, as in a zone outage. Only a local disk on an uncordoned node is replaced.',
    replacement: 'OnDeadNode',
    recovery: 'UnlessTemplate',
    start: 'Error',
  },
  AwaitingCapacity: {
    description: 'No node has capacity for the raised request of a trial pod, and the cluster serves without it.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Capacity',
  },
  Unschedulable: {
    description: 'The scheduler rejects the pod for another reason.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Error',
  },
  NoScheduler: {
    description: 'No scheduler has handled the pod.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Silent',
  },
  NoSchedulerOrNode: {
    description: 'No scheduler has handled the pod, and no ready node can attach the disk.',
    replacement: 'Never',
    recovery: 'UnlessTemplate',
    start: 'Silent',
  },
  Terminating: {
    description: 'The pod is terminating on a ready node, or had a cause that protects its data.',
    replacement: 'Never',
    recovery: 'Never',
    start: null,
  },
  StopUnconfirmed: {
    description: 'The pod is terminating, and its claim is deleted or its node is not known to be ready.',
    replacement: 'Never',
    recovery: 'UnlessTemplate',
    start: null,
  },

  // The pod has not started the member.
  ContainerError: {
    description:
      'An image, a Secret, memory, a startup error of Node.js or another container keeps the member from running.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Error',
  },
  PullingImage: {
    description: 'The pod is pending without a warning.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Loading',
  },
  PodWaiting: {
    description: 'The pod waits for a volume or an init container, or has an unknown warning.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Busy',
  },
  PodMisplaced: {
    description: 'The pod cannot mount its local disk, which is on another node. The operator recreates the pod.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Busy',
  },
  DiskFailing: {
    description: "The member's own disk keeps failing to attach or mount.",
    replacement: 'AfterTimeout',
    recovery: 'AfterTimeout',
    start: 'Busy',
  },
  FetchingBackup: {
    description: 'An initial member, which has no data yet, downloads the snapshot to restore.',
    replacement: 'AfterTimeout',
    recovery: 'UnlessTemplate',
    start: 'Loading',
  },
  FetchBlocked: {
    description: 'The pod of such an initial member has a warning.',
    replacement: 'AfterTimeout',
    recovery: 'UnlessTemplate',
    start: 'Busy',
  },

  // The member has started, but does not respond.
  Crashing: {
    description: 'The member keeps exiting.',
    replacement: 'AfterTimeout',
    recovery: 'UnlessTemplate',
    start: 'Error',
  },
  Opening: {
    description: 'The member is opening its data.',
    replacement: 'AfterTimeout',
    recovery: 'UnlessTemplate',
    start: 'Loading',
  },
  OpeningImpeded: {
    description:
      'The member is opening its data after an OOM kill or a startup error of Node.js, or beside an unready container.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Loading',
  },
  Unresponsive: {
    description: 'The member does not respond, and Kubernetes reports no error.',
    replacement: 'AfterTimeout',
    recovery: 'UnlessTemplate',
    start: 'Silent',
  },
  UnresponsiveImpeded: {
    description:
      'The member does not respond after an OOM kill or a startup error of Node.js, or beside an unready container.',
    replacement: 'Never',
    recovery: 'Never',
    start: 'Silent',
  },
} as const satisfies Record<string, CausePolicy>;

export type Cause = keyof typeof causes;
