/** Describes acts of the operator in the words of those who run the cluster. */
import { setName } from '../../operator/api/names.ts';
import type { Action } from '../../operator/decide/types.ts';

/** @param cluster name of the RaftCluster */
export function describeAction(action: Action, cluster: string): string {
  switch (action.kind) {
    case 'Record':
      return `write into the status: ${action.event.message}`;
    case 'AddFinalizer':
      return 'hold on to the RaftCluster';
    case 'StopCascade':
      return 'keep Kubernetes from deleting what belongs to the RaftCluster';
    case 'RemoveFinalizer':
      return 'let the RaftCluster go';
    case 'Bootstrap':
      return `form the cluster with ${action.slots.join(', ')}`;
    case 'AddLearner':
      return `add ${action.slot} as a member without a vote`;
    case 'Join':
      return `tell ${action.slot} which cluster it belongs to`;
    case 'Promote':
      return `give ${action.name} a vote`;
    case 'SetVoters':
      return `make ${action.voters.length} voters in one change`;
    case 'TransferLeader':
      return `hand leadership over to ${action.toName}`;
    case 'SetAuthentication':
      return `switch authentication ${action.isEnabled ? 'on' : 'off'}`;
    case 'RemoveMember':
      return `remove ${action.name} from the members`;
    case 'MarkVolume':
      return `mark volume ${action.volume.name} with whose data it holds`;
    case 'DeleteVolume':
    case 'DisposeVolume':
      return `delete volume ${action.volume.name}`;
    case 'ShieldVolumes':
      return `tell Argo CD to leave ${action.volumes.map(({ name }) => name).join(', ')} alone`;
    case 'ReleaseVolume':
      return `leave volume ${action.volume.name} to you`;
    case 'GrowVolume':
      return `grow volume ${action.volume.name} to ${action.size}`;
    case 'ScaleSet':
      return `let StatefulSet ${setName(cluster, action.set)} run ${action.replicas} ${action.replicas === 1 ? 'pod' : 'pods'}`;
    case 'EvictPod':
      return `restart ${action.pod.name}, if its disruption budget allows it`;
    case 'DeletePod':
      return `restart ${action.pod.name}`;
    case 'RecoverQuorum':
      return `go on from ${action.slot} alone`;
    case 'LeaveServices':
      return `take ${action.slot} out of the Services`;
    case 'LetStop':
      return `tell ${action.slots.join(', ')} that all stop together`;
  }
}
