/**
 * The effect of a successful action. `kubectl quorate plan` and the test model (testing/) both simulate actions, and
 * this module gives them one shared definition. Pure.
 */
import type { ApiBootstrap, ApiJoin, ApiMember } from '../../client/api/membership.ts';
import type { SetName } from '../api/names.ts';
import { quantityValue } from '../api/quantity.ts';
import type { RaftCluster, RaftClusterStatus } from '../api/types.ts';
import type { VolumeView } from '../observe/types.ts';
import type { Action } from './actions.ts';

export type Effect =
  /** These status fields are replaced; undefined ones are removed. */
  | { readonly kind: 'StatusWritten'; readonly fields: Partial<RaftClusterStatus> }
  | { readonly kind: 'FinalizerAdded' }
  | { readonly kind: 'ClusterMarked' }
  /** The RaftCluster is deleted, unless it has another finalizer. */
  | { readonly kind: 'ClusterGone' }
  /**
   * The pods named in `instances` have accepted the bootstrap record, which defines a cluster of `members`. They
   * bootstrap the cluster once they form a quorum.
   */
  | {
      readonly kind: 'Formed';
      readonly record: ApiBootstrap;
      readonly members: readonly ApiMember[];
      readonly instances: readonly string[];
    }
  /** The configuration changes. `after` returns the new members, assigning `newId` to an added one. */
  | {
      readonly kind: 'MembersChanged';
      readonly after: (members: readonly ApiMember[], newId: number) => readonly ApiMember[];
    }
  /** The member in the pod `instance` has joined the cluster and receives the leader's data. */
  | { readonly kind: 'Joined'; readonly instance: string; readonly record: ApiJoin }
  | { readonly kind: 'LeaderChanged'; readonly to: number }
  | { readonly kind: 'AuthenticationSet'; readonly isEnabled: boolean }
  /** The member in the pod `instance` keeps its data and becomes the only member of a cluster with this ID. */
  | { readonly kind: 'QuorumRecovered'; readonly instance: string; readonly clusterId: string }
  | { readonly kind: 'VolumesChanged'; readonly names: readonly string[]; readonly fields: Partial<VolumeView> }
  | { readonly kind: 'SetScaled'; readonly set: SetName; readonly replicas: number; readonly start: number }
  | { readonly kind: 'PodStopped'; readonly name: string }
  /** The pod becomes unready, but its member keeps running. */
  | { readonly kind: 'LeftServices'; readonly name: string }
  /** The effect cannot be predicted, because it is outside the operator's control. */
  | { readonly kind: 'Open' };

/** @param cluster the RaftCluster that the action applies to */
export function effectOf(action: Action, cluster: Pick<RaftCluster['metadata'], 'namespace' | 'name' | 'uid'>): Effect {
  switch (action.kind) {
    case 'Record':
      return { kind: 'StatusWritten', fields: action.status };
    case 'AddFinalizer':
      return { kind: 'FinalizerAdded' };
    case 'MarkCluster':
      return { kind: 'ClusterMarked' };
    case 'RemoveFinalizer':
      return { kind: 'ClusterGone' };
    case 'Bootstrap': {
      const { record, slots: instances } = action;
      const members = record.founders.map((initialMember): ApiMember => ({ ...initialMember, role: 'Voter' }));
      return { kind: 'Formed', record, members, instances };
    }
    case 'AddLearner': {
      const { slot: name, peerAddress: peer_address, incarnation } = action;
      const after = (members: readonly ApiMember[], id: number): readonly ApiMember[] => [
        ...members,
        { id, name, peer_address, incarnation, role: 'Learner' },
      ];
      return { kind: 'MembersChanged', after };
    }
    case 'Join':
      return { kind: 'Joined', instance: action.slot, record: action.record };
    case 'Promote':
      return votesGiven([action.memberId]);
    case 'SetVoters':
      return votesGiven(action.voters);
    case 'RemoveMember':
      return { kind: 'MembersChanged', after: (members) => members.filter(({ id }) => id !== action.memberId) };
    case 'TransferLeader':
      return { kind: 'LeaderChanged', to: action.to };
    case 'SetAuthentication':
      return { kind: 'AuthenticationSet', isEnabled: action.isEnabled };
    case 'RecoverQuorum':
      return { kind: 'QuorumRecovered', instance: action.slot, clusterId: action.clusterId };
    case 'MarkVolume': {
      const { incarnation, clusterId, memberId, restoredFrom } = action;
      const home = `${cluster.namespace}/${cluster.name}`;
      const marks = {
        incarnation,
        clusterId,
        memberId,
        home,
        restoredFrom,
        ownerUid: action.isBorrowed ? null : cluster.uid,
        hasArgoCdProtection: true,
        isOriginal: action.isCopy !== true,
        isCopy: action.isCopy === true,
        ...(action.minRevision !== undefined && { minRevision: action.minRevision }),
      };
      return { kind: 'VolumesChanged', names: [action.volume.name], fields: marks };
    }
    case 'ShieldVolumes':
      return {
        kind: 'VolumesChanged',
        names: action.volumes.map(({ name }) => name),
        fields: { hasArgoCdProtection: true },
      };
    case 'ReleaseVolume':
      return { kind: 'VolumesChanged', names: [action.volume.name], fields: { isReleased: true } };
    case 'DeleteVolume':
    case 'DisposeVolume':
      return { kind: 'VolumesChanged', names: [action.volume.name], fields: { isTerminating: true } };
    case 'GrowVolume': {
      const bytes = quantityValue(action.size);
      if (bytes === null) return { kind: 'Open' };
      const fields = { requestedBytes: bytes, capacityBytes: bytes };
      return { kind: 'VolumesChanged', names: [action.volume.name], fields };
    }
    case 'ScaleSet':
      return { kind: 'SetScaled', set: action.set, replicas: action.replicas, start: action.start };
    case 'EvictPod':
    case 'DeletePod':
      return { kind: 'PodStopped', name: action.pod.name };
    case 'LeaveServices':
      return { kind: 'LeftServices', name: action.slot };
    case 'SetFence':
    case 'DeleteSet':
    case 'RaiseRevision':
    case 'LetStop':
    case 'StopCascade':
      return { kind: 'Open' };
  }
}

function votesGiven(ids: readonly number[]): Effect {
  const after = (members: readonly ApiMember[]): readonly ApiMember[] =>
    members.map((member) => (ids.includes(member.id) ? { ...member, role: 'Voter' } : member));
  return { kind: 'MembersChanged', after };
}
