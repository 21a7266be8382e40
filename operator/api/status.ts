/** `status` of a RaftCluster: what users read, and the intentions that the operator has written down before acting. */
import { z } from 'zod';
import { backupProof } from './backup.ts';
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
  'EvenVoters',
  'BackedUp',
  'SoleOperator',
  'Paused',
  'Stalled',
] as const;

const condition = z.object({
  type: z
    .string()
    .describe(
      'Ready (serves, whole, as the spec says), Available (a quorum serves), Progressing, Degraded, MembersUpToDate, StorageReady, MemorySufficient (only while False), DrainBlocked, ClusterIDConsistent, DataConsistent, DisruptionBudget, SurvivesNodeLoss, EvenVoters, BackedUp (only with spec.backup), SoleOperator (only while there is another), Paused or Stalled (waits for you).',
    ),
  status: z.enum(['True', 'False', 'Unknown']).describe('Whether the condition holds.'),
  observedGeneration: generation
    .optional()
    .describe('The metadata.generation of the RaftCluster that the condition is about.'),
  lastTransitionTime: time.describe('Since when the condition has this status (RFC 3339).'),
  reason: z.string().describe('The reason in one word, for programs.'),
  message: z.string().describe('The reason in a sentence, for people.'),
});

const member = z.object({
  name: z.string().describe('Name of the pod, and of the member in it.'),
  memberID: z
    .string()
    .optional()
    .describe('Id of the member in the cluster. A member that has lost its data comes back under a new one.'),
  incarnation: z
    .string()
    .optional()
    .describe("Incarnation of the data in the member's volume: it tells one member's data from another's."),
  role: z
    .enum(['Leader', 'Follower', 'Learner', 'None'])
    .describe('What the member does in the cluster. None: it is no member, or nobody says.'),
  ready: z.boolean().describe('Whether the member serves clients.'),
  version: z.string().optional().describe('Version of Quorate that the member runs.'),
  node: z.string().optional().describe("Node that the member's pod runs on."),
  zone: z.string().optional().describe('Zone of that node.'),
  reason: z.string().optional().describe('Why the member is not ready.'),
  lostSince: time
    .optional()
    .describe('Since when the member takes no part (RFC 3339). The time until it is replaced counts from here.'),
  diskLostSince: time
    .optional()
    .describe("Since when the node that has the member's local disk is missing or out of service (RFC 3339)."),
});

const founder = z.object({
  id: generation.describe('Id of the member.'),
  name: z.string().describe('Name of the member.'),
  peer_address: z.string().describe('Address at which the other members reach it.'),
  incarnation: z.string().describe("Incarnation of the data in the member's volume."),
});

const backupStatus = z.object({
  restorableFrom: time.optional().describe('When the oldest backup was taken (RFC 3339).'),
  restorableUntil: time.optional().describe('When the newest backup was taken (RFC 3339).'),
  everyRevisionSince: time
    .optional()
    .describe(
      'From then until restorableUntil one can go back to every revision, before only to each backup; RFC 3339.',
    ),
  lastProved: z
    .object({
      name: z.string().describe('Name of the RaftBackup.'),
      revision: z.int().min(0).describe('Revision of the store that the backup holds.'),
      takenAt: time.describe("When the backup's snapshot was taken (RFC 3339)."),
      provedAt: time.optional().describe('When the operator learnt that the backup was proved (RFC 3339).'),
      proof: backupProof,
    })
    .optional()
    .describe('The last backup that was read back.'),
  log: z
    .object({
      archived: z.boolean().describe('Whether one can also go back to every revision up to now, but for some seconds.'),
      message: z.string().optional().describe('Why the log is not archived.'),
    })
    .optional()
    .describe('State of the archived log; only with spec.backup.continuous.'),
  failure: z
    .object({
      name: z.string().describe('Name of the RaftBackup that failed; empty when none could be made.'),
      message: z.string().describe('Why the backup failed, in its last words.'),
    })
    .optional()
    .describe('Why there is no later backup; absent when the last one succeeded.'),
});

export const raftClusterStatus = z.object({
  // -1 is what the CRD gives to an object that no operator has looked at, so that whoever waits (kstatus: Flux, Helm) waits.
  observedGeneration: z
    .int()
    .min(-1)
    .optional()
    .describe(
      'The metadata.generation that this status was made from; -1 before the operator has seen the RaftCluster.',
    ),
  replicas: count.optional().describe('Number of voting members, for the subresource scale.'),
  readyReplicas: count.optional().describe('Number of voting members that are ready.'),
  selector: z.string().optional().describe("Selector of the voting members' pods, for the subresource scale."),
  voters: z.string().optional().describe('How many voting members are ready, and how many are wanted, as 3/3.'),
  learners: count
    .optional()
    .describe('Number of members that do not vote: read replicas, and those about to become voters.'),
  clusterID: z
    .string()
    .optional()
    .describe('Id of the cluster whose data the members hold. It is another one after a quorum recovery.'),
  adoptedUID: z
    .string()
    .optional()
    .describe('The uid of the deleted RaftCluster whose pods this one has taken over: they know its key.'),
  operator: z
    .object({
      name: z.string().describe('Name of the operator: the namespace and the name of its Lease.'),
      other: z
        .object({
          name: z.string().describe('Name of the other operator.'),
          answered: z.boolean().describe('Whether the operator in charge has answered its last question.'),
        })
        .optional()
        .describe(
          'Another operator that sees this RaftCluster. It only asks whether the one in charge is still there.',
        ),
    })
    .optional()
    .describe('The operator that looks after the cluster. No other one acts on it.'),
  leader: z.string().optional().describe('Name of the member that leads.'),
  currentVersion: z.string().optional().describe('The lowest version of Quorate that a member runs.'),
  volumeSize: z
    .string()
    .max(20)
    .optional()
    .describe('Size of the smallest volume. The field spec.storage.size cannot go below it.'),
  requestedSize: z
    .string()
    .max(20)
    .optional()
    .describe(
      'The size that spec.storage.size can be set back to after a refused expansion: the smallest size that a claim requests, or the largest request that is not yet fulfilled.',
    ),
  volumeGrowth: z
    .object({
      size: z.string().max(20).describe('The size that all volumes shall have since then.'),
      at: time.describe('When that was decided (RFC 3339).'),
    })
    .optional()
    .describe('The last time that a larger size was chosen for the volumes, by spec.storage.growTo.'),
  members: z
    .array(member)
    .optional()
    .describe('The members, with one entry for each place that has a pod, a volume or a member.')
    .meta(listMap('name')),
  founding: z
    .object({
      cluster_id: z.string().describe('Id of the cluster that is formed.'),
      founders: z.array(founder).describe('The members that form the cluster: all of them, or it does not form.'),
      snapshot_path: z.string().optional().describe('Path in the pods of the snapshot that the cluster begins with.'),
    })
    .optional()
    .describe('The founding record: what the cluster is, or was, formed with.'),
  restored: z
    .object({
      from: z.string().describe('Where the snapshot was, or the backups.'),
      clusterID: z.string().optional().describe('Id of the cluster whose data it was.'),
      backup: z.string().optional().describe('Id of the backup.'),
      revision: z.int().min(0).optional().describe('The last revision that it holds.'),
      asOf: time.optional().describe('When the last of it was written; RFC 3339.'),
    })
    .optional()
    .describe('What the cluster has begun with, by spec.bootstrap.'),
  follow: z
    .object({
      clusterID: z.string().describe('Id of that cluster.'),
      state: z
        .enum(['Following', 'TakenOver'])
        .describe('Following: the cluster takes no writes of others. TakenOver: it goes on by itself.'),
    })
    .optional()
    .describe('The cluster that this one follows, or has taken over from, by spec.bootstrap.follow.'),
  hasFormed: z
    .boolean()
    .optional()
    .describe('Whether the cluster has formed. Once it has, no other is ever formed in its place, whatever is lost.'),
  image: z.string().optional().describe('Image that the members shall run.'),
  lastGoodImage: z
    .string()
    .optional()
    .describe('The last image with which all members were well. A rollout turns back to it without a wait.'),
  target: z
    .object({
      replicas: count.describe('Number of voting members.'),
      readReplicas: count.describe('Number of members that never vote.'),
      generation: generation.describe('The metadata.generation that these numbers were taken from.'),
    })
    .optional()
    .describe('Size that the cluster is being brought to. A change of the spec counts from the next safe point on.'),
  hibernation: z
    .object({
      replicas: count.describe('Number of pods of voting members.'),
      readReplicas: count.describe('Number of pods of read replicas.'),
    })
    .optional()
    .describe('Sizes of the StatefulSets when all pods were stopped. These pods start first when the cluster wakes.'),
  plan: z
    .object({
      action: z.string().describe('What the operator does next; Wait, or Steady when there is nothing to do.'),
      subject: z.string().describe('Member, pod or volume that the next action is about; empty for none.'),
      reason: z.string().describe('Why the operator does this now.'),
      blockers: z.array(z.string()).describe('What keeps the operator from going on; empty when nothing does.'),
      since: time.describe('Since when this action is the next one (RFC 3339).'),
    })
    .optional()
    .describe('What the operator does next.'),
  replacements: z
    .array(
      z.object({
        name: z.string().describe('Name of the member.'),
        at: time.describe('When the member was removed (RFC 3339).'),
      }),
    )
    .optional()
    .describe('Members that were replaced in the last hour.'),
  replacing: z
    .object({
      name: z.string().describe('Name of the member.'),
      memberID: z.string().describe('Id of the member that is removed.'),
      incarnation: z.string().describe('Incarnation of the member that is removed.'),
      since: time.describe('When the replacement began (RFC 3339).'),
    })
    .optional()
    .describe('The member that is being replaced: its old id is removed, then a new one joins.'),
  lastMove: z
    .object({
      name: z.string().describe('Name of the member.'),
      podUID: z.string().describe('The uid of the pod that is evicted so that the member moves.'),
      nodes: z
        .array(z.string())
        .describe('Nodes that could have taken the member. They are not tried again within a day.'),
      at: time.describe('When the move was decided (RFC 3339).'),
    })
    .optional()
    .describe('The last voter that was moved off a node with which the quorum would have gone.'),
  leaving: z
    .object({
      name: z.string().describe('Name of the member.'),
      incarnation: z.string().describe("Incarnation of the member's data."),
      since: time.describe('When the member was first taken out (RFC 3339).'),
    })
    .optional()
    .describe('The last member that was taken out of the Services to be scaled away.'),
  quorumRecovery: z
    .object({
      nonce: z
        .string()
        .describe('Number of this loss. Copy it to spec.quorumRecovery.acknowledge to go on without the lost members.'),
      survivors: z.array(z.string()).describe('Members that answer, the most advanced first.'),
      lost: z.array(z.string()).describe('Voting members that do not answer.'),
      survivor: z
        .string()
        .optional()
        .describe('Name of the member that the cluster goes on from, once you have consented.'),
      clusterID: z.string().optional().describe('Id of the cluster after the recovery.'),
      formerClusterID: z.string().optional().describe('Id of the cluster whose quorum is lost.'),
      step: z
        .enum(['Offered', 'StoppingOthers', 'Withdrawing', 'Recovering', 'WipingOthers', 'Done'])
        .describe('How far the recovery has come. Nothing is done while it is Offered.'),
      since: time.describe('When the quorum was found lost; RFC 3339.'),
    })
    .optional()
    .describe('The way out when a quorum of the voting members is lost; absent otherwise.'),
  dataMismatch: z
    .object({
      members: z.array(z.string()).describe('Names of the members whose keys are not those of a quorum.'),
      isDecided: z
        .boolean()
        .describe('Whether a quorum holds the same keys. False: it does not, and nobody knows whose keys are wrong.'),
      since: time.describe('When the operator learnt of the difference (RFC 3339).'),
    })
    .optional()
    .describe(
      'What is known of members that hold different keys (alarm CORRUPT). Writes are refused meanwhile; absent otherwise.',
    ),
  certificates: z
    .array(
      z.object({
        name: z.string().describe('Name of the Secret.'),
        notAfter: time.describe('When the certificate ends (RFC 3339).'),
      }),
    )
    .optional()
    .describe('Certificates that the members show.')
    .meta(listMap('name')),
  backup: backupStatus
    .optional()
    .describe('State of the backups: from when until when one can go back, and which backup was proved last.'),
  conditions: z
    .array(condition)
    .optional()
    .describe('The conditions of the cluster, each with its reason.')
    .meta(listMap('type')),
});

export type RaftClusterStatus = z.output<typeof raftClusterStatus>;
export type BackupStatus = z.output<typeof backupStatus>;
export type OperatorInCharge = NonNullable<RaftClusterStatus['operator']>;
export type Condition = z.output<typeof condition>;
export type ConditionType = (typeof conditionTypes)[number];
export type MemberStatus = z.output<typeof member>;
