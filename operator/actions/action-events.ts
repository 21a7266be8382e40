/** Writes the Kubernetes event by which the user learns of an act: a sentence each. Pure. */
import { sentence } from '../api/sentence.ts';
import type { Action, ActionEvent, Plan } from '../decide/types.ts';

/** The plan that an act was made for: whom it concerns, and why. People look here first when their pod has gone. */
type Why = Pick<Plan, 'subject' | 'reason'>;

/** The event of an act. Every act has one, so that nothing is done in silence: one without a case does not compile. */
export function doneEvent(action: Action, plan: Why): ActionEvent {
  const { type = 'Normal', reason, done } = describe(action, plan);
  return { type, reason, message: sentence(done) };
}

/** The event of an act to which a budget or a member has said `not now`. That is ordinary, so it is no warning. */
export function refusedEvent(action: Action, plan: Why, why: string): ActionEvent {
  return {
    type: 'Normal',
    reason: 'ActRefused',
    message: sentence(`Could not yet ${describe(action, plan).task}: ${why}`),
  };
}

export function failedEvent(action: Action, plan: Why, why: string): ActionEvent {
  const said = sentence(`Could not ${describe(action, plan).task}: ${why}`);
  return { type: 'Warning', reason: 'ActFailed', message: `${said} It is tried again.` };
}

type Description = {
  readonly type?: ActionEvent['type'];
  readonly reason: string;
  /** The task in words that follow `could not`. */
  readonly task: string;
  readonly done: string;
};

function describe(action: Action, { subject, reason: why }: Why): Description {
  switch (action.kind) {
    case 'Record': {
      const { type, reason, message } = action.event;
      return { type, reason, task: `write to the status: ${message}`, done: message };
    }
    case 'Bootstrap': {
      const task = `${action.slots.join(', ')} to form cluster ${action.record.cluster_id}`;
      return { reason: 'FoundersTold', task: `tell ${task}`, done: `Told ${task}` };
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
      return { reason: 'MemberPromoted', task: `make ${action.name} a voter`, done: `Made ${action.name} a voter` };
    case 'SetVoters': {
      const task = `${subject} voters in one change, of ${action.voters.length} in all`;
      return { reason: 'VotersChanged', task: `make ${task}`, done: `Made ${task}` };
    }
    case 'TransferLeader': {
      const task = `leadership over to ${action.toName}`;
      return { reason: 'LeaderTransferred', task: `hand ${task}`, done: `Handed ${task}` };
    }
    case 'SetAuthentication': {
      const task = action.isEnabled ? 'let in only users' : 'let in everybody';
      const done = action.isEnabled
        ? 'Clients that show no user are refused from now on'
        : 'Everybody who reaches the members may do everything from now on';
      return { type: action.isEnabled ? 'Normal' : 'Warning', reason: 'AuthenticationSet', task, done };
    }
    case 'RemoveMember': {
      const task = `${action.name}, member ${action.memberId}, from the cluster`;
      return { reason: 'MemberRemoved', task: `remove ${task}`, done: `Removed ${task}: ${why}` };
    }
    case 'MarkVolume': {
      const task = `the volume ${action.volume.name} as holding ${dataOf(action)}`;
      return { reason: 'VolumeMarked', task: `mark ${task}`, done: `Marked ${task}` };
    }
    case 'DeleteVolume': {
      const task = `the volume ${action.volume.name}`;
      return { reason: 'VolumeDeleted', task: `delete ${task}`, done: `Deleted ${task}: no member has its data` };
    }
    case 'ReleaseVolume': {
      const task = `the volume ${action.volume.name}`;
      return { reason: 'VolumeReleased', task: `release ${task}`, done: `Released ${task}: its data stays, unused` };
    }
    case 'ShieldVolumes': {
      const task = `Argo CD to leave ${action.volumes.map(({ name }) => name).join(', ')}`;
      return { reason: 'VolumesShielded', task: `tell ${task}`, done: `Told ${task}, whatever git has` };
    }
    case 'GrowVolume': {
      const task = `for ${action.size} for the volume ${action.volume.name}`;
      return { reason: 'VolumeGrown', task: `ask ${task}`, done: `Asked ${task}` };
    }
    case 'ScaleSet': {
      const task = `the size of the ${action.set.toLowerCase()}' StatefulSet to ${action.replicas}`;
      return { reason: 'Scaled', task: `set ${task}`, done: `Set ${task}: ${why}` };
    }
    case 'EvictPod': {
      const task = `the pod ${action.pod.name}`;
      return { reason: 'PodEvicted', task: `evict ${task}`, done: `Evicted ${task}: ${why}` };
    }
    case 'DeletePod': {
      const task = `the pod ${action.pod.name}`;
      return { reason: 'PodDeleted', task: `delete ${task}`, done: `Deleted ${task}: ${why}` };
    }
    case 'RecoverQuorum': {
      const task = `${action.slot} the only voter of the new cluster ${action.clusterId}`;
      return {
        type: 'Warning',
        reason: 'QuorumRecovered',
        task: `make ${task}`,
        done: `Made ${task}: what only the lost members had is lost`,
      };
    }
    case 'DisposeVolume': {
      const task = `the volume ${action.volume.name}`;
      return { reason: 'VolumeDeleted', task: `delete ${task}`, done: `Deleted ${task}: ${why}` };
    }
    case 'LetStop': {
      const task = `${action.slots.join(', ')} to stop without waiting for the others`;
      return { reason: 'MembersLetGo', task: `tell ${task}`, done: `Told ${task}` };
    }
    case 'LeaveServices': {
      const task = `${action.slot} out of the Services`;
      return { reason: 'LeavingServices', task: `take ${task}`, done: `Took ${task}: ${why}` };
    }
    case 'AddFinalizer':
      return {
        reason: 'Guarded',
        task: 'add the finalizer that a deletion waits for',
        done: 'Added the finalizer: a deletion waits until the volumes are kept or deleted, as the spec says',
      };
    case 'StopCascade': {
      const task = 'Kubernetes from deleting what belongs to the cluster';
      return { type: 'Warning', reason: 'DeletionHeldBack', task: `keep ${task}`, done: `Kept ${task}: ${why}` };
    }
    case 'RemoveFinalizer':
      return { reason: 'Finalized', task: 'finish the deletion', done: 'Finished the deletion' };
  }
}

function dataOf({ incarnation, clusterId, memberId }: Extract<Action, { kind: 'MarkVolume' }>): string {
  if (memberId === null || clusterId === null) return `the incarnation ${incarnation}, which is no member yet`;
  return `the data of member ${memberId} of cluster ${clusterId}`;
}
