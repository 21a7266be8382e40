/** The `status` of a RaftCluster: information for users, and the intents that the operator records before it acts. */

import * as z from 'zod';
import { backupVerification } from './backup.ts';
import { backupCheckStatus, restoreStatus } from './restore-status.ts';
import { listMap } from './rules.ts';

const time = z.string();
const count = z.int().min(0).max(1000);
const generation = z.int().min(0);

export const conditionTypes = [
  'Ready',
  'Available',
  'Progressing',
  'Degraded',
  'MembersUpToDate',
  'StorageReady',
  'MemorySufficient',
  'DrainBlocked',
  'ClusterIDConsistent',
  'DataConsistent',
  'DisruptionBudget',
  'SurvivesNodeLoss',
  'SurvivesZoneLoss',
  'EvenVoters',
  'AccessRestricted',
  'BackedUp',
  'SoleOperator',
  'Paused',
  'Stalled',
] as const;

const condition = z.object({
  type: z
    .string()
    .describe(
      'Type of the condition: Ready (all members are healthy and match the spec), Available (a quorum serves requests), Progressing, Degraded, MembersUpToDate, StorageReady, MemorySufficient (only while False), DrainBlocked, ClusterIDConsistent, DataConsistent, DisruptionBudget, SurvivesNodeLoss, SurvivesZoneLoss (only while False), EvenVoters, AccessRestricted (who can connect), BackedUp (only with spec.backup), SoleOperator (only while a second operator watches the cluster), Paused or Stalled (manual intervention is needed).',
    ),
  status: z.enum(['True', 'False', 'Unknown']).describe('Status of the condition: True, False or Unknown.'),
  observedGeneration: generation.optional().describe('The metadata.generation that the condition is based on.'),
  lastTransitionTime: time.describe('Time of the last status change (RFC 3339).'),
  reason: z.string().describe('Machine-readable reason in CamelCase.'),
  message: z.string().describe('Human-readable details.'),
});

const member = z.object({
  name: z.string().describe('Name of the member and its pod.'),
  memberID: z.string().optional().describe('ID of the member. A member that loses its data rejoins with a new ID.'),
  incarnation: z
    .string()
    .optional()
    .describe("Unique ID of the data directory on the member's volume. It changes when the data is wiped."),
  role: z
    .enum(['Leader', 'Follower', 'Learner', 'None'])
    .describe('Raft role of the member. None: it is not a member, or its role is unknown.'),
  ready: z.boolean().describe('Whether the member serves clients.'),
  version: z.string().optional().describe('Version of Quorate that the member runs.'),
  node: z.string().optional().describe("Node that the member's pod runs on."),
  zone: z.string().optional().describe('Zone of the node.'),
  reason: z.string().optional().describe('Why the member is not ready.'),
  lostSince: time
    .optional()
    .describe(
      'Time when the member stopped participating (RFC 3339). spec.healing.notReadyAfterSeconds counts from this time, or from when the member could first run again.',
    ),
  diskLostSince: time
    .optional()
    .describe("Time when the node with the member's local disk went missing or out of service (RFC 3339)."),
  noContact: z
    .object({
      term: generation.describe('Raft term of the leader.'),
      since: time.describe('Time when that leader first reported no contact (RFC 3339).'),
    })
    .optional()
    .describe(
      'Present while the leader has no contact with a member whose node is not ready. Only with spec.healing.deadNodeAfterSeconds.',
    ),
  snapshotSeenAt: time
    .optional()
    .describe(
      'Time when the unready member was last seen receiving a snapshot (RFC 3339). Rollout timeouts count from this time.',
    ),
});

const initialMember = z.object({
  id: generation.describe('ID of the member.'),
  name: z.string().describe('Name of the member.'),
  peer_address: z.string().describe('Peer address of the member.'),
  incarnation: z.string().describe("Unique ID of the data directory on the member's volume."),
});

const backupStatus = z.object({
  scope: z
    .object({
      id: z.string().describe('Cluster ID and digest of the destination.'),
      changes: z.int().min(0).describe('Number of times that either has changed.'),
      earlierRevision: z.int().min(0).optional().describe('Highest revision backed up before the last change.'),
    })
    .optional()
    .describe('The cluster and destination that the other fields describe.'),
  restorableFrom: time.optional().describe('Time of the oldest backup (RFC 3339).'),
  restorableUntil: time.optional().describe('Time of the latest backup (RFC 3339).'),
  everyRevisionSince: time
    .optional()
    .describe(
      'Start of the point-in-time recovery window (RFC 3339). Any revision between this time and restorableUntil can be restored; before it, only individual backups.',
    ),
  timeline: z
    .int()
    .min(1)
    .optional()
    .describe(
      "Timeline that receives the backups and the log. It changes after the cluster's volumes are rolled back.",
    ),
  lastProved: z
    .object({
      name: z.string().describe('Name of the RaftBackup.'),
      revision: z.int().min(0).describe('Store revision of the backup.'),
      takenAt: time.describe("Time of the backup's snapshot (RFC 3339)."),
      provedAt: time.optional().describe('Time when the operator observed that the backup was verified (RFC 3339).'),
      proof: backupVerification,
    })
    .optional()
    .describe('The latest verified backup.'),
  log: z
    .object({
      archived: z
        .boolean()
        .describe(
          'True while the log is being archived, so that any revision up to a few seconds ago can be restored.',
        ),
      message: z.string().optional().describe('Why the log is not being archived.'),
    })
    .optional()
    .describe('Status of log archiving. Present only with spec.backup.continuous.'),
  failure: z
    .object({
      name: z.string().describe('Name of the failed RaftBackup. Empty if none could be created.'),
      message: z.string().describe('Error message of the failed backup.'),
    })
    .optional()
    .describe('The latest backup failure. Absent if the latest backup succeeded.'),
  pruneProblem: z
    .string()
    .optional()
    .describe('Why old backups could not be removed after the latest backup. Absent if pruning succeeded.'),
});

const rollout = z.object({
  revision: z.string().describe('Identifies the pod template and the restart request that this state belongs to.'),
  testingSince: time
    .optional()
    .describe('Time when the test Job was requested (RFC 3339). Only with one or two voters.'),
  trial: z
    .object({
      member: z
        .string()
        .optional()
        .describe('The healthy member that restarts. Absent in a repair, which restarts the members that are down.'),
      repairing: z.array(z.string()).optional().describe('The members that get the new pod template in a repair.'),
      isOutage: z.boolean().optional().describe('True if the repair restarts one of at most two serving voters.'),
      since: time.describe('Time when the trial started (RFC 3339).'),
    })
    .optional()
    .describe('The trial in progress.'),
  failures: z.int().min(0).optional().describe('Number of trials that have failed on healthy members.'),
  retryAt: time
    .optional()
    .describe(
      'Earliest time of the next trial after a failure (RFC 3339). With one or two voters, healthy members wait for an edit instead.',
    ),
  nextTrialAt: time
    .optional()
    .describe(
      'Postpones the restart of a healthy member beyond retryAt, after repeated failures (RFC 3339). Repairs wait only for retryAt.',
    ),
  failedRepair: z
    .object({
      failures: z.int().min(0).describe('Number of repairs that have failed in a row.'),
      retryAt: time.describe('Earliest time of the next repair (RFC 3339).'),
      reason: z.string().optional().describe('Machine-readable cause of the last failure, such as PodRefused.'),
      message: z.string().describe('Why the last repair failed.'),
      wasOutage: z
        .boolean()
        .optional()
        .describe('True if a failed repair interrupted the service. Serving voters then wait for an edit.'),
    })
    .optional()
    .describe('Present if the template did not help members that were already down.'),
});

export const raftClusterStatus = z.object({
  // The CRD defaults this to -1, so that kstatus clients (Flux, Helm) wait until the operator has seen the object.
  observedGeneration: z
    .int()
    .min(-1)
    .optional()
    .describe(
      'The metadata.generation that this status is based on. -1 until the operator has observed the RaftCluster.',
    ),
  replicas: count.optional().describe('Number of voting members, for the scale subresource.'),
  readyReplicas: count.optional().describe('Number of voting members that are ready.'),
  selector: z.string().optional().describe("Label selector of the voting members' pods, for the scale subresource."),
  voters: z.string().optional().describe('Ready and desired voting members, such as 3/3.'),
  learners: count
    .optional()
    .describe('Number of non-voting members: read replicas, and new members awaiting promotion.'),
  clusterID: z.string().optional().describe('ID of the Raft cluster. It changes after a quorum recovery.'),
  adoptedUID: z
    .string()
    .optional()
    .describe(
      'UID of the deleted RaftCluster whose pods this one adopted. Their preStop key is still derived from it.',
    ),
  operator: z
    .object({
      name: z.string().describe('Name of the operator: NAMESPACE/NAME of its leader election Lease.'),
      other: z
        .object({
          name: z.string().describe('Name of the other operator.'),
          answered: z
            .boolean()
            .describe("Whether the managing operator has responded to the other operator's latest liveness check."),
        })
        .optional()
        .describe(
          'A second operator that watches this RaftCluster. It stands by and only checks whether the managing operator is alive.',
        ),
    })
    .optional()
    .describe('The operator that manages this cluster. No other operator changes it.'),
  leader: z.string().optional().describe('Name of the leader.'),
  currentVersion: z.string().optional().describe('The lowest version of Quorate that a member runs.'),
  dataFormat: count
    .optional()
    .describe('Data format of the cluster. The members do not follow the operator to an image that lacks it.'),
  volumeSize: z
    .string()
    .max(20)
    .optional()
    .describe('Capacity of the smallest volume. It can exceed spec.storage.size, because volumes never shrink.'),
  requestedSize: z
    .string()
    .max(20)
    .optional()
    .describe(
      'The size that spec.storage.size can be set back to after a refused expansion: the smallest size that a claim requests, or the largest request that is not yet fulfilled.',
    ),
  volumeGrowth: z
    .object({
      size: z.string().max(20).describe('Target size of all volumes.'),
      at: time.describe('Time when the size was chosen (RFC 3339).'),
    })
    .optional()
    .describe('The latest automatic volume expansion (see spec.storage.growTo).'),
  members: z
    .array(member)
    .optional()
    .describe('Status of the members, with one entry for each ordinal that has a pod, a volume or a member.')
    .meta(listMap('name')),
  originalClaims: z
    .record(z.string(), z.string())
    .optional()
    .describe(
      'UIDs of the claims that are not restored copies, by claim name. They identify a claim that loses its annotations.',
    ),
  founding: z
    .object({
      cluster_id: z.string().describe('ID of the new cluster.'),
      founders: z.array(initialMember).describe('The initial members of the cluster.'),
      snapshot_path: z.string().optional().describe('Path of the snapshot to restore, inside the pods.'),
      restored_at_ms: z
        .int()
        .optional()
        .describe('Unix time of the restore, in milliseconds. It determines the first revision.'),
      standby: z.boolean().optional().describe('True if the cluster starts as a standby that rejects writes.'),
    })
    .optional()
    .describe('The bootstrap record: the initial configuration of the cluster.'),
  restored: z
    .object({
      from: z.string().describe('Location of the snapshot or the backups.'),
      clusterID: z.string().optional().describe('ID of the cluster that the data came from.'),
      backup: z.string().optional().describe('ID of the restored backup.'),
      revision: z.int().min(0).optional().describe('The last restored revision.'),
      asOf: time.optional().describe('Time of the last restored write (RFC 3339).'),
    })
    .optional()
    .describe('The data that the cluster was restored from.'),
  restore: restoreStatus.optional().describe("The latest restore from the cluster's own backups."),
  existingBackups: backupCheckStatus
    .optional()
    .describe('The backups of this namespace and name at the destination. Present only before the bootstrap.'),
  follow: z
    .object({
      clusterID: z.string().describe('ID of the source cluster.'),
      state: z
        .enum(['Following', 'TakenOver'])
        .describe(
          'Following: the cluster replicates the source and rejects client writes. TakenOver: a switchover or failover has promoted it.',
        ),
      awaitsFence: z
        .boolean()
        .optional()
        .describe('True after a failover, while the follower is kept to fence the source when it returns.'),
      markSourceBy: time
        .optional()
        .describe(
          'Deadline of the Job that marks the source as replaced after a switchover (RFC 3339). Removed when the Job ends.',
        ),
    })
    .optional()
    .describe('Replication status for spec.bootstrap.follow.'),
  hasFormed: z
    .boolean()
    .optional()
    .describe(
      'True once the cluster is bootstrapped. Only a requested restore bootstraps it again, even if all data is lost.',
    ),
  image: z.string().optional().describe('Desired image of the members.'),
  lastGoodImage: z
    .string()
    .optional()
    .describe('The last image with which all members were healthy. A rollback to it starts immediately.'),
  failedTemplate: z
    .object({
      hash: z.string().describe("Hash of the voters' pod template."),
      reason: z.string().describe('Machine-readable cause of the failure, such as ImagePullBackOff.'),
      message: z.string().describe('The pod that failed, and why.'),
    })
    .optional()
    .describe(
      "Present while the spec's pod template is known to fail. Members return to the last proven template. Change spec.restartedAt to try it again immediately.",
    ),
  rollout: rollout
    .optional()
    .describe('The trials of a pod template with which not all members have been healthy yet.'),
  target: z
    .object({
      replicas: count.describe('Number of voting members.'),
      readReplicas: count.describe('Number of read replicas.'),
      generation: generation.describe('The metadata.generation that these numbers were taken from.'),
    })
    .optional()
    .describe('The size that the operator is scaling to. A spec change takes effect at the next safe point.'),
  hibernation: z
    .object({
      replicas: count.describe('Number of voter pods.'),
      readReplicas: count.describe('Number of read replica pods.'),
    })
    .optional()
    .describe('Sizes of the StatefulSets when the cluster was hibernated. These pods start first when it resumes.'),
  plan: z
    .object({
      action: z
        .string()
        .describe('The next action. Wait if the operator is waiting, or Steady if there is nothing to do.'),
      subject: z.string().describe('The member, pod or volume that the action applies to, if any.'),
      reason: z.string().describe('Why this action is next.'),
      blockers: z.array(z.string()).describe('Problems that block progress, if any.'),
      since: time.describe('Time when this became the next action (RFC 3339).'),
    })
    .optional()
    .describe("The operator's next step."),
  replacements: z
    .array(
      z.object({
        name: z.string().describe('Name of the member.'),
        at: time.describe('Time when the replacement started (RFC 3339).'),
        isExempt: z
          .boolean()
          .optional()
          .describe(
            'True if the data was already gone, so that spec.healing.maxReplacementsPerHour does not count the replacement.',
          ),
      }),
    )
    .optional()
    .describe('Members that were replaced in the last hour.'),
  replacing: z
    .object({
      name: z.string().describe('Name of the member.'),
      memberID: z.string().describe('ID of the member being removed.'),
      incarnation: z.string().describe('Incarnation (data directory ID) of the member being removed.'),
      since: time.describe('Time when the replacement started (RFC 3339).'),
    })
    .optional()
    .describe('The replacement in progress: the old member is removed, then a new member joins.'),
  lastMove: z
    .object({
      name: z.string().describe('Name of the member.'),
      podUID: z.string().describe('UID of the pod that is evicted to move the member.'),
      nodes: z.array(z.string()).describe('Candidate nodes for the member. They are not tried again within a day.'),
      at: time.describe('Time when the move was started (RFC 3339).'),
    })
    .optional()
    .describe('The last voter that the operator moved so that the cluster survives a node failure.'),
  leaving: z
    .object({
      name: z.string().describe('Name of the member.'),
      incarnation: z.string().describe('Incarnation (data directory ID) of the member.'),
      since: time.describe('Time when the removal from the Services started (RFC 3339).'),
    })
    .optional()
    .describe('The last member that was removed from the Services for a scale-down.'),
  quorumRecovery: z
    .object({
      nonce: z
        .string()
        .describe(
          'Token for this quorum loss. Copy it to spec.quorumRecovery.acknowledge to recover without the lost members.',
        ),
      survivors: z.array(z.string()).describe('Responding members, ordered by most up-to-date log.'),
      lost: z.array(z.string()).describe('Voting members that are unavailable.'),
      survivor: z
        .string()
        .optional()
        .describe('The member that the cluster recovers from. Set after you acknowledge the recovery.'),
      clusterID: z.string().optional().describe('Cluster ID after the recovery.'),
      formerClusterID: z.string().optional().describe('Cluster ID before the recovery.'),
      step: z
        .enum(['Offered', 'StoppingOthers', 'Withdrawing', 'Recovering', 'WipingOthers', 'Done'])
        .describe('Current step of the recovery. The operator changes nothing while it is Offered.'),
      since: time.describe('Time when the recovery was offered or acknowledged (RFC 3339).'),
    })
    .optional()
    .describe('The offered or latest quorum recovery. Absent unless quorum was lost.'),
  dataMismatch: z
    .object({
      members: z.array(z.string()).describe("Names of the members whose data differs from the majority's."),
      isDecided: z.boolean().describe('True if a majority has the same data. If false, the correct data is unknown.'),
      since: time.describe('Time when the operator observed the mismatch (RFC 3339).'),
    })
    .optional()
    .describe("Present while the members' data differs (CORRUPT alarm). Writes are rejected during this time."),
  certificates: z
    .array(
      z.object({
        name: z.string().describe('Name of the Secret.'),
        notAfter: time.describe('Expiration time of the certificate (RFC 3339).'),
      }),
    )
    .optional()
    .describe('Operator-managed certificates of the members.')
    .meta(listMap('name')),
  backup: backupStatus.optional().describe('Backup status: the restorable time range and the latest verified backup.'),
  conditions: z.array(condition).optional().describe('Conditions of the cluster.').meta(listMap('type')),
});

export type RaftClusterStatus = z.output<typeof raftClusterStatus>;
export type Rollout = z.output<typeof rollout>;
export type BackupStatus = z.output<typeof backupStatus>;
export type OperatorInCharge = NonNullable<RaftClusterStatus['operator']>;
export type Condition = z.output<typeof condition>;
export type ConditionType = (typeof conditionTypes)[number];
export type MemberStatus = z.output<typeof member>;
