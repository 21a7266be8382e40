/** Derived facts that several conditions share: members, voters, and desired and outdated pods. */

import type { Rollout } from '../api/status.ts';
import type { MemberStatus, RaftCluster, RaftClusterStatus } from '../api/types.ts';
import type { Observed, ObservedInstance } from '../observe/types.ts';
import type { Decision } from '../plan/decision.ts';
import { type ClusterView, quorumOf } from '../view/cluster-view.ts';
import { listUnreachableVoters } from '../view/connectivity.ts';
import { failedTemplateOf } from '../view/failed-template.ts';
import { findStoredRollout, type RolloutState, readRollout } from '../view/rollout-state.ts';

export type Facts = {
  readonly view: ClusterView;
  readonly observed: Observed;
  readonly decision: Decision;
  readonly cluster: RaftCluster;
  /** The current status, including the fields that this reconciliation records. */
  readonly previous: RaftClusterStatus;
  /** The time of the observation, in RFC 3339. */
  readonly now: string;
  readonly members: readonly MemberStatus[];
  /**
   * The instances (StatefulSet and ordinal) that should have a pod according to the spec; none while the cluster
   * hibernates.
   */
  readonly wantedInstances: readonly ObservedInstance[];
  readonly voters: Voters;
  /** The quorum recovery that is on offer or in progress. */
  readonly recovery: RaftClusterStatus['quorumRecovery'];
  /** Names of the pods with an outdated template; pods that are being deleted do not count. */
  readonly outdated: readonly string[];
  readonly rollout: RolloutState;
  /** Only a `Record` action adds `status.rollout`, because it detects a CRD that lacks the field. */
  readonly storedRollout: Rollout | null;
  readonly failedTemplate: RaftClusterStatus['failedTemplate'];
};

export type Voters = {
  /** `spec.replicas`. */
  readonly wanted: number;
  /** The voters in the Raft configuration; if it could not be read, those of the previous status. */
  readonly names: readonly string[];
  readonly ready: readonly string[];
  /** How many voters must be ready to serve. */
  readonly quorum: number;
};

export function factsOf(
  view: ClusterView,
  decision: Decision,
  previous: RaftClusterStatus,
  members: readonly MemberStatus[],
): Facts {
  const { cluster, observed } = view;
  const size = { Voters: cluster.spec.replicas, Readers: cluster.spec.readReplicas };
  const recorded = {
    ...view,
    status: { ...view.status, rollout: previous.rollout, failedTemplate: previous.failedTemplate },
  };
  return {
    view,
    observed,
    decision,
    cluster,
    previous,
    now: new Date(observed.nowMs).toISOString(),
    members,
    wantedInstances:
      cluster.spec.replicas === 0 ? [] : observed.instances.filter(({ set, ordinal }) => ordinal < size[set]),
    voters: votersOf(view, previous, members),
    recovery: findRecovery(view, previous),
    outdated: outdatedIn(view, previous),
    rollout: readRollout(recorded),
    storedRollout: findStoredRollout(recorded),
    failedTemplate: failedTemplateOf(recorded),
  };
}

function findRecovery(view: ClusterView, { quorumRecovery }: RaftClusterStatus): Facts['recovery'] {
  // An obsolete offer stays in the status while the cluster is paused, or while other actions take precedence.
  const isObsolete =
    quorumRecovery?.step === 'Offered' && (view.configuration !== null || listUnreachableVoters(view).length > 0);
  return isObsolete || quorumRecovery?.step === 'Done' ? undefined : quorumRecovery;
}

function votersOf(
  { spec, configuration, voters }: ClusterView,
  previous: RaftClusterStatus,
  members: readonly MemberStatus[],
): Voters {
  const known =
    configuration !== null
      ? voters
      : (previous.members ?? []).filter(({ role }) => role === 'Leader' || role === 'Follower');
  const names = known.map(({ name }) => name);
  return {
    wanted: spec.replicas,
    names,
    ready: names.filter((name) => members.some((member) => member.name === name && member.ready)),
    quorum: quorumOf(names.length),
  };
}

function outdatedIn({ instances, status }: ClusterView, { image }: RaftClusterStatus): readonly string[] {
  // If this reconciliation has just recorded a new image, the template hashes still reflect the old one. Without this
  // check, the status would briefly report all pods as up to date, and the next cluster would start its rollout.
  const isImageNew = status.image !== image;
  return instances
    .filter(({ pod, isOutdated }) => isOutdated || (isImageNew && pod !== null && pod.deletionDueMs === null))
    .map(({ name }) => name);
}
