/** Describes the operator's actions for cluster administrators. */
import { setName } from '../../operator/api/names.ts';
import type { Action } from '../../operator/plan/actions.ts';

/** @param cluster the name of the RaftCluster */
export function describeAction(action: Action, cluster: string): string {
  switch (action.kind) {
    case 'Record':
      return `record in the status: ${action.event.message}`;
    case 'AddFinalizer':
      return 'add the finalizer';
    case 'MarkCluster':
      return 'mark the RaftCluster as bootstrapped';
    case 'StopCascade':
      return "stop the cascading deletion of the cluster's resources";
    case 'RemoveFinalizer':
      return 'remove the finalizer';
    case 'Bootstrap':
      return `bootstrap the cluster with ${action.slots.join(', ')}`;
    case 'AddLearner':
      return `add ${action.slot} as a learner`;
    case 'Join':
      return `tell ${action.slot} to join the cluster`;
    case 'Promote':
      return `promote ${action.name} to voter`;
    case 'SetVoters':
      return `change to ${action.voters.length} voters in one joint change`;
    case 'TransferLeader':
      return `transfer leadership to ${action.toName}`;
    case 'SetAuthentication':
      return `${action.isEnabled ? 'enable' : 'disable'} authentication`;
    case 'SetFence':
      return `${action.change.kind === 'Fence' ? 'stop' : 'resume'} client writes`;
    case 'DeleteSet':
      return `delete StatefulSet ${setName(cluster, action.set)}`;
    case 'RaiseRevision':
      return 'raise the revision of the restored volumes, and compact the history';
    case 'RemoveMember':
      return `remove member ${action.name}`;
    case 'MarkVolume':
      return `mark volume ${action.volume.name} with its member's identity`;
    case 'DeleteVolume':
    case 'DisposeVolume':
      return `delete volume ${action.volume.name}`;
    case 'ShieldVolumes':
      return `protect ${action.volumes.map(({ name }) => name).join(', ')} from pruning by Argo CD`;
    case 'ReleaseVolume':
      return `release and retain volume ${action.volume.name}`;
    case 'GrowVolume':
      return `expand volume ${action.volume.name} to ${action.size}`;
    case 'ScaleSet':
      return (
        `scale StatefulSet ${setName(cluster, action.set)} to ${action.replicas} ` +
        `${action.replicas === 1 ? 'pod' : 'pods'}`
      );
    case 'EvictPod':
      return `restart ${action.pod.name}, if the PodDisruptionBudget allows it`;
    case 'DeletePod':
      return `restart ${action.pod.name}`;
    case 'RecoverQuorum':
      return `recover quorum from ${action.slot} alone`;
    case 'LeaveServices':
      return `remove ${action.slot} from the Services`;
    case 'LetStop':
      return `tell ${action.slots.join(', ')} to stop without waiting for quorum`;
  }
}
