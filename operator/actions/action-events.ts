/** Builds the Kubernetes event that reports an action to the user. Pure. */
import { sentence } from '../api/sentence.ts';
import type { Action, ActionEvent } from '../plan/actions.ts';
import type { Plan } from '../plan/decision.ts';

/** The subject and reason of an action. Events include both, so that users can see why a pod disappeared. */
type Why = Pick<Plan, 'subject' | 'reason'>;

/** The event for a completed action. */
export function doneEvent(action: Action, plan: Why): ActionEvent {
  const { type = 'Normal', reason, done } = describe(action, plan);
  return { type, reason, message: sentence(done) };
}

/** The event for an action that a PodDisruptionBudget or a member deferred. This is routine, so it is not a warning. */
export function refusedEvent(action: Action, plan: Why, why: string): ActionEvent {
  return {
    type: 'Normal',
    reason: 'ActRefused',
    message: sentence(`Cannot ${describe(action, plan).task} yet: ${why}`),
  };
}

export function failedEvent(action: Action, plan: Why, why: string): ActionEvent {
  const reported = sentence(`Could not ${describe(action, plan).task}: ${why}`);
  return { type: 'Warning', reason: 'ActFailed', message: `${reported} The operator will retry.` };
}

/** The action as a phrase that follows "could not". */
export function taskOf(action: Action, plan: Why): string {
  return describe(action, plan).task;
}

type Description = {
  readonly type?: ActionEvent['type'];
  readonly reason: string;
  /** The action as a phrase that follows "could not". */
  readonly task: string;
  readonly done: string;
};

function describe(action: Action, { subject, reason: why }: Why): Description {
  switch (action.kind) {
    case 'Record': {
      const { type, reason, message } = action.event;
      return { type, reason, task: `record in the status: ${message}`, done: message };
    }
    case 'Bootstrap': {
      const task = `cluster ${action.record.cluster_id} on ${action.slots.join(', ')}`;
      return { reason: 'FoundersTold', task: `bootstrap ${task}`, done: `Requested the bootstrap of ${task}` };
    }
    case 'AddLearner':
      return {
        reason: 'MemberAdded',
        task: `add ${action.slot} as a learner`,
        done: `Added ${action.slot} as a learner`,
      };
    case 'Join': {
      const task = `${action.slot} to join as member ${action.record.member_id}`;
      return { reason: 'MemberJoining', task: `tell ${task}`, done: `Told ${task}` };
    }
    case 'Promote':
      return {
        reason: 'MemberPromoted',
        task: `promote ${action.name} to voter`,
        done: `Promoted ${action.name} to voter`,
      };
    case 'SetVoters': {
      const task = `${subject} to voters in one joint change (${action.voters.length} voters in total)`;
      return { reason: 'VotersChanged', task: `promote ${task}`, done: `Promoted ${task}` };
    }
    case 'TransferLeader': {
      const task = `leadership to ${action.toName}`;
      return { reason: 'LeaderTransferred', task: `transfer ${task}`, done: `Transferred ${task}` };
    }
    case 'SetAuthentication': {
      const task = action.isEnabled ? 'enable authentication' : 'disable authentication';
      const done = action.isEnabled
        ? 'Enabled authentication: unauthenticated clients are now rejected'
        : 'Disabled authentication: any client that can reach the members now has full access';
      return { type: action.isEnabled ? 'Normal' : 'Warning', reason: 'AuthenticationSet', task, done };
    }
    case 'SetFence':
    case 'DeleteSet':
      return describeRestoreAction(action, why);
    case 'RaiseRevision': {
      const task = `the revision to ${action.revision}`;
      return {
        reason: 'RevisionRaised',
        task: `raise ${task}`,
        done: `Raised ${task} and compacted the history: ${why}`,
      };
    }
    case 'RemoveMember': {
      const task = `${action.name} (member ${action.memberId}) from the cluster`;
      return { reason: 'MemberRemoved', task: `remove ${task}`, done: `Removed ${task}: ${why}` };
    }
    case 'MarkVolume':
    case 'DeleteVolume':
    case 'DisposeVolume':
    case 'ReleaseVolume':
    case 'ShieldVolumes':
    case 'GrowVolume':
      return describeVolumeAction(action, why);
    case 'ScaleSet': {
      const task = `the ${action.set.toLowerCase()}' StatefulSet to ${action.replicas}`;
      return { reason: 'Scaled', task: `scale ${task}`, done: `Scaled ${task}: ${why}` };
    }
    case 'EvictPod': {
      const task = `pod ${action.pod.name}`;
      return { reason: 'PodEvicted', task: `evict ${task}`, done: `Evicted ${task}: ${why}` };
    }
    case 'DeletePod': {
      const task = `pod ${action.pod.name}`;
      return { reason: 'PodDeleted', task: `delete ${task}`, done: `Deleted ${task}: ${why}` };
    }
    case 'RecoverQuorum': {
      const task = `${action.slot} the only voter of the new cluster ${action.clusterId}`;
      return {
        type: 'Warning',
        reason: 'QuorumRecovered',
        task: `make ${task}`,
        done: `Made ${task}: writes that only the lost members had are lost`,
      };
    }
    case 'LetStop': {
      const task = `${action.slots.join(', ')} to stop without waiting for quorum`;
      return { reason: 'MembersLetGo', task: `tell ${task}`, done: `Told ${task}` };
    }
    case 'LeaveServices': {
      const task = `${action.slot} from the Services`;
      return { reason: 'LeavingServices', task: `remove ${task}`, done: `Removed ${task}: ${why}` };
    }
    case 'AddFinalizer':
      return {
        reason: 'Guarded',
        task: 'add the finalizer',
        done:
          'Added the finalizer: deletion waits until the volumes are retained or deleted according to ' +
          'the reclaim policy',
      };
    case 'MarkCluster': {
      const task = 'the RaftCluster as bootstrapped';
      return { reason: 'ClusterMarked', task: `mark ${task}`, done: `Marked ${task}: ${why}` };
    }
    case 'StopCascade': {
      const task = "the cascading deletion of the cluster's resources";
      return { type: 'Warning', reason: 'DeletionHeldBack', task: `stop ${task}`, done: `Stopped ${task}: ${why}` };
    }
    case 'RemoveFinalizer':
      return { reason: 'Finalized', task: 'finish the deletion', done: 'Finished the deletion' };
  }
}

function describeRestoreAction(action: Extract<Action, { kind: 'SetFence' | 'DeleteSet' }>, why: string): Description {
  switch (action.kind) {
    case 'SetFence':
      return action.change.kind === 'Fence'
        ? {
            type: 'Warning',
            reason: 'WritesStopped',
            task: 'stop client writes',
            done: `Stopped client writes: ${why}`,
          }
        : { reason: 'WritesResumed', task: 'resume client writes', done: `Resumed client writes: ${why}` };
    case 'DeleteSet': {
      const task = `the ${action.set.toLowerCase()}' StatefulSet`;
      return { reason: 'StatefulSetDeleted', task: `delete ${task}`, done: `Deleted ${task}: ${why}` };
    }
  }
}

type VolumeAction = Extract<Action, { kind: `${string}Volume` | 'ShieldVolumes' }>;

function describeVolumeAction(action: VolumeAction, why: string): Description {
  switch (action.kind) {
    case 'MarkVolume': {
      const task = `volume ${action.volume.name} as holding ${dataOf(action)}`;
      return { reason: 'VolumeMarked', task: `mark ${task}`, done: `Marked ${task}` };
    }
    case 'DeleteVolume': {
      const task = `volume ${action.volume.name}`;
      return {
        reason: 'VolumeDeleted',
        task: `delete ${task}`,
        done: `Deleted ${task}: its data belongs to no current member`,
      };
    }
    case 'ReleaseVolume': {
      const task = `volume ${action.volume.name}`;
      return {
        reason: 'VolumeReleased',
        task: `release ${task}`,
        done: `Released ${task}: its data is retained but no longer used`,
      };
    }
    case 'ShieldVolumes': {
      const task = `${action.volumes.map(({ name }) => name).join(', ')} from pruning by Argo CD`;
      return { reason: 'VolumesShielded', task: `protect ${task}`, done: `Protected ${task}` };
    }
    case 'GrowVolume': {
      const task = `expansion of volume ${action.volume.name} to ${action.size}`;
      return { reason: 'VolumeGrown', task: `request ${task}`, done: `Requested ${task}` };
    }
    case 'DisposeVolume': {
      const task = `volume ${action.volume.name}`;
      return { reason: 'VolumeDeleted', task: `delete ${task}`, done: `Deleted ${task}: ${why}` };
    }
  }
}

function dataOf({ incarnation, clusterId, memberId }: Extract<Action, { kind: 'MarkVolume' }>): string {
  if (memberId === null || clusterId === null) return `incarnation ${incarnation}, which is not a member yet`;
  return `the data of member ${memberId} of cluster ${clusterId}`;
}
