/** The actions on members, pods and volumes. action-table.ts has their texts and traits. */
import type { ApiBootstrap, ApiJoin } from '../../client/api/membership.ts';
import type { ApiReplicationChange } from '../../client/api/replication.ts';
import type { SetName } from '../api/names.ts';
import type { RaftClusterStatus } from '../api/types.ts';

/**
 * Every action carries a precondition that makes a late or duplicate attempt fail: the UID and resourceVersion for
 * Kubernetes objects, the expected config index for membership changes, and the whole bootstrap record for bootstrap.
 *
 * A `slot` is the name of an instance. An `incarnation` is the unique ID of a member's data directory.
 * `kubectl quorate plan -o json` prints the actions, so the names of their fields must not change.
 */
export type Action =
  /**
   * Records an intent in the status before the actions that carry it out. Each given field is replaced whole, and an
   * undefined field is removed.
   */
  | { readonly kind: 'Record'; readonly status: Partial<RaftClusterStatus>; readonly event: ActionEvent }
  | { readonly kind: 'Bootstrap'; readonly record: ApiBootstrap; readonly slots: readonly string[] }
  | {
      readonly kind: 'AddLearner';
      readonly slot: string;
      readonly peerAddress: string;
      readonly incarnation: string;
      readonly expectedConfigIndex: number;
    }
  /** Tells the new member in the pod named `slot` which cluster to join. */
  | { readonly kind: 'Join'; readonly slot: string; readonly record: ApiJoin }
  | { readonly kind: 'Promote'; readonly memberId: number; readonly name: string; readonly expectedConfigIndex: number }
  /** Makes exactly these members the voters, in one joint change. */
  | { readonly kind: 'SetVoters'; readonly voters: readonly number[]; readonly expectedConfigIndex: number }
  | { readonly kind: 'TransferLeader'; readonly to: number; readonly toName: string }
  /** Enables or disables authentication. */
  | { readonly kind: 'SetAuthentication'; readonly isEnabled: boolean }
  /** Stops or resumes client writes for a restore. */
  | { readonly kind: 'SetFence'; readonly change: Extract<ApiReplicationChange, { kind: 'Fence' | 'Unfence' }> }
  /** Skips ahead to the revision and compacts the history, unless the cluster has reached it. */
  | { readonly kind: 'RaiseRevision'; readonly revision: number }
  | {
      readonly kind: 'RemoveMember';
      readonly memberId: number;
      readonly name: string;
      readonly incarnation: string;
      readonly expectedConfigIndex: number;
    }
  /** Annotates the volume with the member and cluster whose data it holds. */
  | {
      readonly kind: 'MarkVolume';
      readonly volume: VolumeRef;
      readonly incarnation: string;
      readonly clusterId: string | null;
      readonly memberId: number | null;
      /** The cluster's restore source; null if the cluster started empty. */
      readonly restoredFrom: string | null;
      /** The volume may hold other data too. It does not become the RaftCluster's, and is therefore never deleted. */
      readonly isBorrowed?: true;
      /** The claim stays recognizable as a copy, because the cluster's revision is not known yet. */
      readonly isCopy?: true;
      /** The revision that the cluster must skip to, because the claim was a copy. */
      readonly minRevision?: number;
    }
  /**
   * Deletes a volume only if a fresh linearizable read shows that cluster `clusterId` has no member with `incarnation`.
   */
  | {
      readonly kind: 'DeleteVolume';
      readonly volume: VolumeRef;
      readonly incarnation: string;
      readonly clusterId: string;
    }
  /** Annotates a removed member's volume under the Retain policy, so that it is never reused or deleted. */
  | { readonly kind: 'ReleaseVolume'; readonly volume: VolumeRef }
  /** Annotates volumes so that Argo CD neither prunes nor deletes them. */
  | { readonly kind: 'ShieldVolumes'; readonly volumes: readonly VolumeRef[] }
  | { readonly kind: 'GrowVolume'; readonly volume: VolumeRef; readonly size: string }
  | {
      readonly kind: 'ScaleSet';
      readonly set: SetName;
      readonly replicas: number;
      /**
       * The value of `spec.ordinals.start`. In a quorum recovery, it lets the surviving member run alone, whatever its
       * ordinal.
       */
      readonly start: number;
      readonly resourceVersion: string;
    }
  /** Deletes a StatefulSet that has no pods, for a restore. */
  | { readonly kind: 'DeleteSet'; readonly set: SetName; readonly uid: string; readonly resourceVersion: string }
  /** Uses the Eviction API, so that the API server arbitrates between the operator and a drain. */
  | { readonly kind: 'EvictPod'; readonly pod: PodRef }
  /** Deletes a pod. Unless `isForced` is set, Kubernetes waits for a node that still runs it. */
  | { readonly kind: 'DeletePod'; readonly pod: PodRef; readonly isForced?: true }
  | { readonly kind: 'RecoverQuorum'; readonly slot: string; readonly clusterId: string; readonly nonce: string }
  /**
   * Deletes a volume without consulting the members. Either it never held member data, a restore replaces its
   * cluster, or the whole RaftCluster is being deleted under the Delete policy.
   */
  | { readonly kind: 'DisposeVolume'; readonly volume: VolumeRef; readonly ownerUid: string }
  /** Tells members not to wait for each other on shutdown, because all of them are about to be stopped externally. */
  | { readonly kind: 'LetStop'; readonly slots: readonly string[] }
  /** Takes a member out of the Services before its removal, so that no client is routed to it. */
  | { readonly kind: 'LeaveServices'; readonly slot: string }
  /** Adds the finalizer. This is the first action, before there is anything to clean up. */
  | { readonly kind: 'AddFinalizer' }
  /** Annotates the RaftCluster as bootstrapped, so that the operator recognizes a restored copy of it. */
  | { readonly kind: 'MarkCluster' }
  /** Stops Kubernetes from deleting the dependents of a deleted RaftCluster that has deletion protection. */
  | { readonly kind: 'StopCascade' }
  /**
   * Removes the finalizer as the last step of a deletion. The action first annotates the volumes in `toProtect` to
   * protect them from Argo CD. If a policy forbids those annotations, they are skipped, so that the deletion is not
   * blocked forever.
   */
  | {
      readonly kind: 'RemoveFinalizer';
      readonly toProtect: readonly VolumeRef[];
      /** Whether the pods outlive the RaftCluster. If not, the members are notified that all of them are stopping. */
      readonly podsStay: boolean;
    };

export type VolumeRef = { readonly name: string; readonly uid: string; readonly resourceVersion: string };

export type PodRef = { readonly name: string; readonly uid: string; readonly resourceVersion: string };

export type ActionEvent = { readonly type: 'Normal' | 'Warning'; readonly reason: string; readonly message: string };
