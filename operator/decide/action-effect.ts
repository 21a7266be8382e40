/**
 * What an act leads to when it succeeds. `kubectl quorate plan` applies it to an observation, and the model in which the
 * rules are tested (testing/) to its world: so both expect the same of an act, and say only how they show it. Pure.
 */
import type { ApiBootstrap, ApiJoin, ApiMember } from '../../client/types.ts';
import type { SetName } from '../api/names.ts';
import { quantityValue } from '../api/quantity.ts';
import type { RaftCluster, RaftClusterStatus } from '../api/types.ts';
import type { VolumeView } from '../observe/types.ts';
import type { Action } from './types.ts';

export type Effect =
  /** These fields of the status are replaced; those that are undefined are removed. */
  | { readonly kind: 'StatusWritten'; readonly fields: Partial<RaftClusterStatus> }
  | { readonly kind: 'FinalizerAdded' }
  /** The RaftCluster is gone, unless somebody else has a finalizer on it. */
  | { readonly kind: 'ClusterGone' }
  /** These members are the cluster of this record; those in the slots know it, and form it once they are a quorum. */
  | {
      readonly kind: 'Formed';
      readonly record: ApiBootstrap;
      readonly members: readonly ApiMember[];
      readonly slots: readonly string[];
    }
  /** The configuration is the next one. `after` gives its members; a newcomer gets the id that is given. */
  | {
      readonly kind: 'MembersChanged';
      readonly after: (members: readonly ApiMember[], newId: number) => readonly ApiMember[];
    }
  /** The member in this slot knows where it belongs, and gets the leader's data. */
  | { readonly kind: 'Joined'; readonly slot: string; readonly record: ApiJoin }
  | { readonly kind: 'LeaderChanged'; readonly to: number }
  | { readonly kind: 'AuthenticationSet'; readonly isEnabled: boolean }
  /** The member in this slot goes on alone, with what it has, as the cluster of this id. */
  | { readonly kind: 'QuorumRecovered'; readonly slot: string; readonly clusterId: string }
  | { readonly kind: 'VolumesChanged'; readonly names: readonly string[]; readonly fields: Partial<VolumeView> }
  | { readonly kind: 'SetScaled'; readonly set: SetName; readonly replicas: number; readonly start: number }
  | { readonly kind: 'PodStopped'; readonly name: string }
  /** The pod is not ready any more, though its member runs. */
  | { readonly kind: 'LeftServices'; readonly name: string }
  /** What comes of it is for somebody else to say. */
  | { readonly kind: 'Open' };

/** @param cluster the RaftCluster that the act is for */
export function effectOf(action: Action, cluster: Pick<RaftCluster['metadata'], 'namespace' | 'name' | 'uid'>): Effect {
  switch (action.kind) {
    case 'Record':
      return { kind: 'StatusWritten', fields: action.status };
    case 'AddFinalizer':
      return { kind: 'FinalizerAdded' };
    case 'RemoveFinalizer':
      return { kind: 'ClusterGone' };
    case 'Bootstrap': {
      const { record, slots } = action;
      const members = record.founders.map((founder): ApiMember => ({ ...founder, role: 'Voter' }));
      return { kind: 'Formed', record, members, slots };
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
      return { kind: 'Joined', slot: action.slot, record: action.record };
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
      return { kind: 'QuorumRecovered', slot: action.slot, clusterId: action.clusterId };
    case 'MarkVolume': {
      const { incarnation, clusterId, memberId, restoredFrom } = action;
      const home = `${cluster.namespace}/${cluster.name}`;
      const marks = {
        incarnation,
        clusterId,
        memberId,
        home,
        restoredFrom,
        ownerUid: cluster.uid,
        hasArgoCdProtection: true,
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
