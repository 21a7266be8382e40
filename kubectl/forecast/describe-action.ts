/** Describes acts of the operator in the words of those who run the cluster. */
import { setName } from '../../operator/api/names.ts';
import type { Act } from '../../operator/decide/types.ts';

/** @param cluster name of the RaftCluster */
export function describeAct(act: Act, cluster: string): string {
  switch (act.kind) {
    case 'Record':
      return `write into the status: ${act.event.message}`;
    case 'AddFinalizer':
      return 'hold on to the RaftCluster';
    case 'StopCascade':
      return 'keep Kubernetes from deleting what belongs to the RaftCluster';
    case 'RemoveFinalizer':
      return 'let the RaftCluster go';
    case 'Bootstrap':
      return `form the cluster with ${act.slots.join(', ')}`;
    case 'AddLearner':
      return `add ${act.slot} as a member without a vote`;
    case 'Join':
      return `tell ${act.slot} which cluster it belongs to`;
    case 'Promote':
      return `give ${act.name} a vote`;
    case 'SetVoters':
      return `make ${act.voters.length} voters in one change`;
    case 'TransferLeader':
      return `hand leadership over to ${act.toName}`;
    case 'SetAuthentication':
      return `switch authentication ${act.isEnabled ? 'on' : 'off'}`;
    case 'RemoveMember':
      return `remove ${act.name} from the members`;
    case 'MarkVolume':
      return `mark volume ${act.volume.name} with whose data it holds`;
    case 'DeleteVolume':
    case 'DisposeVolume':
      return `delete volume ${act.volume.name}`;
    case 'ShieldVolumes':
      return `tell Argo CD to leave ${act.volumes.map(({ name }) => name).join(', ')} alone`;
    case 'ReleaseVolume':
      return `leave volume ${act.volume.name} to you`;
    case 'GrowVolume':
      return `grow volume ${act.volume.name} to ${act.size}`;
    case 'ScaleSet':
      return `let StatefulSet ${setName(cluster, act.set)} run ${act.replicas} ${act.replicas === 1 ? 'pod' : 'pods'}`;
    case 'EvictPod':
      return `restart ${act.pod.name}, if its disruption budget allows it`;
    case 'DeletePod':
      return `restart ${act.pod.name}`;
    case 'RecoverQuorum':
      return `go on from ${act.slot} alone`;
    case 'LeaveServices':
      return `take ${act.slot} out of the Services`;
    case 'LetStop':
      return `tell ${act.slots.join(', ')} that all stop together`;
  }
}
