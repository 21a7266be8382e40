/**
 * The texts and traits of every action. The compiler also points a new action to its check in gate/gate.ts, its
 * predicted effect in action-effect.ts, and its execution in actions/perform.ts.
 */
import { setName } from '../api/names.ts';
import type { Action, ActionEvent } from './actions.ts';

type Kind = Action['kind'];
type ActionOf<K extends Kind> = Extract<Action, { kind: K }>;

/** The plan's subject and reason. Events include both, so that users can see why a pod disappeared. */
type Occasion = { readonly subject: string; readonly why: string };

export type Description = {
  /** Normal by default. */
  readonly type?: ActionEvent['type'];
  readonly reason: string;
  /** The action as a phrase that follows "could not". */
  readonly task: string;
  readonly done: string;
};

type Traits = {
  /** Whether it can stop a pod or remove a member. Such an action needs recent reports from the members. */
  readonly mayDisrupt: boolean;
  /** Whether its effect shows in the next read from the API server, unless a mutating webhook undoes it. */
  readonly isPatch: boolean;
  /** Whether `kubectl quorate plan` omits its reason, because the step is routine or its text has the reason. */
  readonly isSelfExplanatory: boolean;
};

type Row<K extends Kind> = Traits & {
  /** The step in `kubectl quorate plan`. */
  readonly step: (action: ActionOf<K>, cluster: string) => string;
  readonly event: (action: ActionOf<K>, occasion: Occasion) => Description;
};

const ORDINARY: Traits = { mayDisrupt: false, isPatch: false, isSelfExplanatory: false };
const DISRUPTIVE: Traits = { ...ORDINARY, mayDisrupt: true };
const PATCH: Traits = { ...ORDINARY, isPatch: true };

const table: { readonly [K in Kind]: Row<K> } = {
  // The RaftCluster
  Record: {
    ...ORDINARY,
    isSelfExplanatory: true,
    step: ({ event }) => `record in the status: ${event.message}`,
    event: ({ event: { type, reason, message } }) => ({
      type,
      reason,
      task: `record in the status: ${message}`,
      done: message,
    }),
  },
  AddFinalizer: {
    ...PATCH,
    step: () => 'add the finalizer',
    event: () =>
      describe(
        'Guarded',
        'add',
        'Added',
        'the finalizer',
        'deletion waits until the volumes are retained or deleted according to the reclaim policy',
      ),
  },
  MarkCluster: {
    ...PATCH,
    step: () => 'mark the RaftCluster as bootstrapped',
    event: (_, { why }) => describe('ClusterMarked', 'mark', 'Marked', 'the RaftCluster as bootstrapped', why),
  },
  StopCascade: {
    ...ORDINARY,
    step: () => "stop the cascading deletion of the cluster's resources",
    event: (_, { why }) =>
      warning(
        describe('DeletionHeldBack', 'stop', 'Stopped', "the cascading deletion of the cluster's resources", why),
      ),
  },
  RemoveFinalizer: {
    ...ORDINARY,
    step: () => 'remove the finalizer',
    event: () => describe('Finalized', 'finish', 'Finished', 'the deletion'),
  },

  // The membership
  Bootstrap: {
    ...ORDINARY,
    step: ({ slots }) => `bootstrap the cluster with ${slots.join(', ')}`,
    event: ({ record, slots }) =>
      describe(
        'FoundersTold',
        'bootstrap',
        'Requested the bootstrap of',
        `cluster ${record.cluster_id} on ${slots.join(', ')}`,
      ),
  },
  AddLearner: {
    ...ORDINARY,
    step: ({ slot }) => `add ${slot} as a learner`,
    event: ({ slot }) => describe('MemberAdded', 'add', 'Added', `${slot} as a learner`),
  },
  Join: {
    ...ORDINARY,
    isSelfExplanatory: true,
    step: ({ slot }) => `tell ${slot} to join the cluster`,
    event: ({ slot, record }) =>
      describe('MemberJoining', 'tell', 'Told', `${slot} to join as member ${record.member_id}`),
  },
  Promote: {
    ...ORDINARY,
    step: ({ name }) => `promote ${name} to voter`,
    event: ({ name }) => describe('MemberPromoted', 'promote', 'Promoted', `${name} to voter`),
  },
  SetVoters: {
    ...DISRUPTIVE,
    step: ({ voters }) => `change to ${voters.length} voters in one joint change`,
    event: ({ voters }, { subject }) =>
      describe(
        'VotersChanged',
        'promote',
        'Promoted',
        `${subject} to voters in one joint change (${voters.length} voters in total)`,
      ),
  },
  TransferLeader: {
    ...ORDINARY,
    step: ({ toName }) => `transfer leadership to ${toName}`,
    event: ({ toName }) => describe('LeaderTransferred', 'transfer', 'Transferred', `leadership to ${toName}`),
  },
  LeaveServices: {
    ...ORDINARY,
    step: ({ slot }) => `remove ${slot} from the Services`,
    event: ({ slot }, { why }) => describe('LeavingServices', 'remove', 'Removed', `${slot} from the Services`, why),
  },
  RemoveMember: {
    ...DISRUPTIVE,
    step: ({ name }) => `remove member ${name}`,
    event: ({ name, memberId }, { why }) =>
      describe('MemberRemoved', 'remove', 'Removed', `${name} (member ${memberId}) from the cluster`, why),
  },
  RecoverQuorum: {
    ...DISRUPTIVE,
    step: ({ slot }) => `recover quorum from ${slot} alone`,
    event: ({ slot, clusterId }) =>
      warning(
        describe(
          'QuorumRecovered',
          'make',
          'Made',
          `${slot} the only voter of the new cluster ${clusterId}`,
          'writes that only the lost members had are lost',
        ),
      ),
  },

  // The replicated state
  SetAuthentication: {
    ...ORDINARY,
    step: ({ isEnabled }) => `${isEnabled ? 'enable' : 'disable'} authentication`,
    event: ({ isEnabled }) =>
      isEnabled
        ? describe(
            'AuthenticationSet',
            'enable',
            'Enabled',
            'authentication',
            'unauthenticated clients are now rejected',
          )
        : warning(
            describe(
              'AuthenticationSet',
              'disable',
              'Disabled',
              'authentication',
              'any client that can reach the members now has full access',
            ),
          ),
  },
  SetFence: {
    ...ORDINARY,
    step: ({ change }) => `${change.kind === 'Fence' ? 'stop' : 'resume'} client writes`,
    event: ({ change }, { why }) =>
      change.kind === 'Fence'
        ? warning(describe('WritesStopped', 'stop', 'Stopped', 'client writes', why))
        : describe('WritesResumed', 'resume', 'Resumed', 'client writes', why),
  },
  RaiseRevision: {
    ...ORDINARY,
    step: () => 'raise the revision of the restored volumes, and compact the history',
    event: ({ revision }, { why }) => ({
      reason: 'RevisionRaised',
      task: `raise the revision to ${revision}`,
      done: `Raised the revision to ${revision} and compacted the history: ${why}`,
    }),
  },

  // StatefulSets and pods
  ScaleSet: {
    ...PATCH,
    mayDisrupt: true,
    step: ({ set, replicas }, cluster) =>
      `scale StatefulSet ${setName(cluster, set)} to ${replicas} ${replicas === 1 ? 'pod' : 'pods'}`,
    event: ({ set, replicas }, { why }) =>
      describe('Scaled', 'scale', 'Scaled', `the ${set.toLowerCase()}' StatefulSet to ${replicas}`, why),
  },
  DeleteSet: {
    ...ORDINARY,
    step: ({ set }, cluster) => `delete StatefulSet ${setName(cluster, set)}`,
    event: ({ set }, { why }) =>
      describe('StatefulSetDeleted', 'delete', 'Deleted', `the ${set.toLowerCase()}' StatefulSet`, why),
  },
  EvictPod: {
    ...DISRUPTIVE,
    step: ({ pod }) => `restart ${pod.name}, if the PodDisruptionBudget allows it`,
    event: ({ pod }, { why }) => describe('PodEvicted', 'evict', 'Evicted', `pod ${pod.name}`, why),
  },
  DeletePod: {
    ...DISRUPTIVE,
    step: ({ pod }) => `restart ${pod.name}`,
    event: ({ pod }, { why }) => describe('PodDeleted', 'delete', 'Deleted', `pod ${pod.name}`, why),
  },
  LetStop: {
    ...ORDINARY,
    step: ({ slots }) => `tell ${slots.join(', ')} to stop without waiting for quorum`,
    event: ({ slots }) =>
      describe('MembersLetGo', 'tell', 'Told', `${slots.join(', ')} to stop without waiting for quorum`),
  },

  // Volumes
  MarkVolume: {
    ...PATCH,
    isSelfExplanatory: true,
    step: ({ volume }) => `mark volume ${volume.name} with its member's identity`,
    event: (action) =>
      describe('VolumeMarked', 'mark', 'Marked', `volume ${action.volume.name} as holding ${dataOf(action)}`),
  },
  ShieldVolumes: {
    ...PATCH,
    step: (action) => `protect ${fromPruning(action)}`,
    event: (action) => describe('VolumesShielded', 'protect', 'Protected', fromPruning(action)),
  },
  GrowVolume: {
    ...PATCH,
    step: ({ volume, size }) => `expand volume ${volume.name} to ${size}`,
    event: ({ volume, size }) =>
      describe('VolumeGrown', 'request', 'Requested', `expansion of volume ${volume.name} to ${size}`),
  },
  ReleaseVolume: {
    ...PATCH,
    step: ({ volume }) => `release and retain volume ${volume.name}`,
    event: ({ volume }) =>
      describe(
        'VolumeReleased',
        'release',
        'Released',
        `volume ${volume.name}`,
        'its data is retained but no longer used',
      ),
  },
  DeleteVolume: {
    ...ORDINARY,
    step: ({ volume }) => `delete volume ${volume.name}`,
    event: ({ volume }) =>
      describe('VolumeDeleted', 'delete', 'Deleted', `volume ${volume.name}`, 'its data belongs to no current member'),
  },
  DisposeVolume: {
    ...ORDINARY,
    step: ({ volume }) => `delete volume ${volume.name}`,
    event: ({ volume }, { why }) => describe('VolumeDeleted', 'delete', 'Deleted', `volume ${volume.name}`, why),
  },
};

/** Users see these names in `status.plan`, metric labels and log events, so they must not change. */
export const actionKinds: readonly string[] = Object.keys(table);

export function traitsOf({ kind }: Action): Traits {
  return table[kind];
}

/** @param cluster the name of the RaftCluster */
export function describeStep(action: Action, cluster: string): string {
  return rowOf(action.kind).step(action, cluster);
}

export function describeEvent(action: Action, occasion: Occasion): Description {
  return rowOf(action.kind).event(action, occasion);
}

function rowOf<K extends Kind>(kind: K): Row<K> {
  return table[kind];
}

/** @param detail follows the past tense after a colon */
function describe(reason: string, verb: string, pastTense: string, object: string, detail?: string): Description {
  const done = `${pastTense} ${object}`;
  return { reason, task: `${verb} ${object}`, done: detail === undefined ? done : `${done}: ${detail}` };
}

function warning(description: Description): Description {
  return { ...description, type: 'Warning' };
}

function dataOf({ incarnation, clusterId, memberId }: ActionOf<'MarkVolume'>): string {
  if (memberId === null || clusterId === null) return `incarnation ${incarnation}, which is not a member yet`;
  return `the data of member ${memberId} of cluster ${clusterId}`;
}

function fromPruning({ volumes }: ActionOf<'ShieldVolumes'>): string {
  return `${volumes.map(({ name }) => name).join(', ')} from pruning by Argo CD`;
}
