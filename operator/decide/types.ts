/** The decision of a pass: at most one act on members, pods and volumes, and the shape of the child objects. */
import type { ApiBootstrap, ApiJoin } from '../../client/types.ts';
import type { SetName } from '../api/names.ts';
import type { RaftClusterStatus } from '../api/types.ts';

export type Decision = {
  /** The one thing to do in this pass; null when there is nothing to do but to wait, or nothing at all. */
  readonly action: Action | null;
  /** The actions that rules ask for, but that are blocked. The reconciler retries them when it has no other action. */
  readonly skipped: readonly PlannedAction[];
  readonly plan: Plan;
  /** Those of the plan's texts that may stand there for any time: a cluster that waits for nothing else is not stuck. */
  readonly withoutDeadline: readonly string[];
  readonly desired: DesiredState;
  /** When to look again though nothing has changed; null when a change in Kubernetes will tell. */
  readonly requeueAfterMs: number | null;
};

export type PlannedAction = { readonly action: Action } & Pick<Plan, 'subject' | 'reason'>;

/** The plan that users see as `status.plan`. */
export type Plan = {
  /** The kind of the act, or `Wait`, or `Steady`. */
  readonly action: string;
  /** The member, pod or volume that it touches; empty when it touches none. */
  readonly subject: string;
  /** A sentence that says why this is next, and why now. */
  readonly reason: string;
  /** Sentences that say what keeps it from going on; empty when nothing does. */
  readonly blockers: readonly string[];
};

/** Everything that the child objects are built from, beside the spec. */
export type DesiredState = {
  readonly image: string;
  /** The size with which a StatefulSet is created; the size of one that is there is changed by `ScaleSet` alone. */
  readonly setReplicas: Readonly<Record<SetName, number>>;
  /** What the PodDisruptionBudget demands; null when there shall be none. */
  readonly minAvailable: number | null;
  /**
   * The role label that each of these pods shall have; null for none. Pods that are not named keep what they have,
   * since nobody knows.
   */
  readonly roleLabels: Readonly<Record<string, 'voter' | 'learner' | null>>;
  /** The name of the leader's pod, for the leader's EndpointSlice; null when it is not known. */
  readonly leaderPod: string | null;
  /** Where founders fetch the snapshot that an archive was restored to; null while there is none. */
  readonly snapshotUrl: string | null;
  /**
   * Whether child objects may be written. They stay as they are while the cluster is paused or deleted, or its identity
   * is in doubt.
   */
  readonly mayApply: boolean;
};

/**
 * An act. Each carries what makes a late or doubled one fail: uid and resourceVersion for Kubernetes, the expected
 * config index for membership, the whole record for forming.
 */
export type Action =
  /**
   * Writes intentions to status, before the acts that they announce. Fields given replace those there, as a whole; a
   * field given as undefined is removed.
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
  /** Tells the new member in this slot to which cluster it belongs. */
  | { readonly kind: 'Join'; readonly slot: string; readonly record: ApiJoin }
  | { readonly kind: 'Promote'; readonly memberId: number; readonly name: string; readonly expectedConfigIndex: number }
  /** Makes exactly these members the voters, in one joint change. */
  | { readonly kind: 'SetVoters'; readonly voters: readonly number[]; readonly expectedConfigIndex: number }
  | { readonly kind: 'TransferLeader'; readonly to: number; readonly toName: string }
  /** Has the members refuse whoever shows no user, or let everybody in again. */
  | { readonly kind: 'SetAuthentication'; readonly isEnabled: boolean }
  | {
      readonly kind: 'RemoveMember';
      readonly memberId: number;
      readonly name: string;
      readonly incarnation: string;
      readonly expectedConfigIndex: number;
    }
  /** Annotates the volume with what is in it: whose data, of which cluster. */
  | {
      readonly kind: 'MarkVolume';
      readonly volume: VolumeRef;
      readonly incarnation: string;
      readonly clusterId: string | null;
      readonly memberId: number | null;
      /** What its cluster has begun with; null for one that began empty. */
      readonly restoredFrom: string | null;
    }
  /**
   * Deletes a volume, only after a linearizable read, under `clusterId`, that does not hold `incarnation`: the actor
   * reads once more.
   */
  | {
      readonly kind: 'DeleteVolume';
      readonly volume: VolumeRef;
      readonly incarnation: string;
      readonly clusterId: string;
    }
  /**
   * Annotates the volume of a member that was removed, with the policy Retain: it is never used again and never
   * destroyed.
   */
  | { readonly kind: 'ReleaseVolume'; readonly volume: VolumeRef }
  /** Annotates volumes so that Argo CD neither prunes nor deletes them. */
  | { readonly kind: 'ShieldVolumes'; readonly volumes: readonly VolumeRef[] }
  | { readonly kind: 'GrowVolume'; readonly volume: VolumeRef; readonly size: string }
  | {
      readonly kind: 'ScaleSet';
      readonly set: SetName;
      readonly replicas: number;
      /** The value of `spec.ordinals.start`, by which a survivor can run alone, whatever its ordinal. */
      readonly start: number;
      readonly resourceVersion: string;
    }
  /** Goes through the Eviction API, where the API server arbitrates between the operator and a drain. */
  | { readonly kind: 'EvictPod'; readonly pod: PodRef }
  /** Deletes a pod, always with its grace period: otherwise a node that still runs it would not be waited for. */
  | { readonly kind: 'DeletePod'; readonly pod: PodRef }
  | { readonly kind: 'RecoverQuorum'; readonly slot: string; readonly clusterId: string; readonly nonce: string }
  /**
   * Deletes a volume without asking a member: one that never held any, or one of a RaftCluster that is deleted with the policy
   * Delete, when all go together.
   */
  | { readonly kind: 'DisposeVolume'; readonly volume: VolumeRef; readonly ownerUid: string }
  /** Tells members not to wait for the others when they stop: all of them are about to be stopped by somebody else. */
  | { readonly kind: 'LetStop'; readonly slots: readonly string[] }
  /** Takes a member that is about to be removed out of the Services, so that no client meets it in that moment. */
  | { readonly kind: 'LeaveServices'; readonly slot: string }
  /** Adds the finalizer. This is the first of all acts, before there is anything to clean up. */
  | { readonly kind: 'AddFinalizer' }
  /** Keeps Kubernetes from deleting what belongs to a RaftCluster that is deleted and protected. */
  | { readonly kind: 'StopCascade' }
  /**
   * Removes the finalizer, which is the last step of a deletion. Immediately before, it shields volumes from Argo CD as far
   * as the API server lets it: a policy that forbids these annotations must not keep the RaftCluster for ever.
   */
  | {
      readonly kind: 'RemoveFinalizer';
      readonly toShield: readonly VolumeRef[];
      /** Whether the pods outlive the RaftCluster. If not, its members are told that all of them stop. */
      readonly podsStay: boolean;
    };

export type VolumeRef = { readonly name: string; readonly uid: string; readonly resourceVersion: string };
export type PodRef = { readonly name: string; readonly uid: string; readonly resourceVersion: string };
export type ActionEvent = { readonly type: 'Normal' | 'Warning'; readonly reason: string; readonly message: string };
