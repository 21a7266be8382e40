/**
 * Computes the status of a RaftCluster from a view and its decision. Pure: the same view yields the same status.
 * Fast-changing values (indexes, lag, uptime) belong in metrics, because every status write notifies all watchers.
 */

import { podSelector } from '../api/names.ts';
import { phaseOf } from '../api/phase.ts';
import { bytesText } from '../api/quantity.ts';
import {
  type Condition,
  type ConditionType,
  conditionTypes,
  type MemberStatus,
  type RaftClusterStatus,
} from '../api/types.ts';
import type { VolumeView } from '../observe/types.ts';
import type { Decision } from '../plan/decision.ts';
import { accessRestricted } from '../procedures/access/status.ts';
import { type Facts, factsOf } from '../procedures/facts.ts';
import type { Finder } from '../procedures/finding.ts';
import { dataConsistent } from '../procedures/healing/status.ts';
import { clusterIdConsistent } from '../procedures/identity/status.ts';
import { membersUpToDate } from '../procedures/rollout/status.ts';
import { listOriginalClaims } from '../procedures/volumes/restored-volumes.ts';
import { storageReady } from '../procedures/volumes/status.ts';
import type { ClusterView } from '../view/cluster-view.ts';
import { dataFormatOf } from '../view/upgrade-path.ts';
import { available } from './conditions/available.ts';
import { backedUp } from './conditions/backed-up.ts';
import { degraded } from './conditions/degraded.ts';
import { disruptionBudget, drainBlocked } from './conditions/disruption.ts';
import { evenVoters, paused } from './conditions/from-spec.ts';
import { memorySufficient } from './conditions/memory.ts';
import { survivesNodeLoss } from './conditions/node-loss.ts';
import { planSince, progressing } from './conditions/progressing.ts';
import { ready } from './conditions/ready.ts';
import { soleOperator } from './conditions/sole-operator.ts';
import { stalled } from './conditions/stalled.ts';
import { survivesZoneLoss } from './conditions/zone-loss.ts';
import { memberStatuses } from './member-status.ts';

const finders: Readonly<Record<ConditionType, Finder>> = {
  Ready: ready,
  Available: available,
  Progressing: progressing,
  Degraded: degraded,
  MembersUpToDate: membersUpToDate,
  StorageReady: storageReady,
  MemorySufficient: memorySufficient,
  DrainBlocked: drainBlocked,
  ClusterIDConsistent: clusterIdConsistent,
  DataConsistent: dataConsistent,
  DisruptionBudget: disruptionBudget,
  SurvivesNodeLoss: survivesNodeLoss,
  SurvivesZoneLoss: survivesZoneLoss,
  EvenVoters: evenVoters,
  AccessRestricted: accessRestricted,
  BackedUp: backedUp,
  SoleOperator: soleOperator,
  Paused: paused,
  Stalled: stalled,
};

/**
 * @param previous the current status, including the fields that this reconciliation's `Record` action sets. The result
 * keeps the fields that it does not compute, and the timestamps of unchanged conditions and plans.
 */
export function statusOf(view: ClusterView, decision: Decision, previous: RaftClusterStatus): RaftClusterStatus {
  const members = memberStatuses(view, previous);
  const facts = factsOf(view, decision, previous, members);
  const { cluster, observed, voters, now } = facts;
  const { name, generation } = cluster.metadata;
  const version = lowestVersion(members) ?? previous.currentVersion;
  const dataFormat = dataFormatOf(view);
  const goodImage = lastGoodImage(facts);
  const volumeSize = smallestVolume(facts);
  const requestedSize = revertibleSize(facts);
  const { failedTemplate, storedRollout: rollout } = facts;
  const originalClaims = listOriginalClaims(view);
  const { leader: _, failedTemplate: __, rollout: ___, originalClaims: ____, existingBackups, ...kept } = previous;
  return {
    ...kept,
    ...(existingBackups !== undefined && phaseOf(previous) === 'New' && { existingBackups }),
    observedGeneration: generation,
    replicas: voterCount(facts),
    readyReplicas: voters.ready.length,
    selector: podSelector(name, 'Voters'),
    voters: `${voters.ready.length}/${voters.wanted}`,
    learners: observed.configuration?.members.filter(({ role }) => role === 'Learner').length ?? previous.learners ?? 0,
    ...(view.leader === null ? {} : { leader: view.leader.name }),
    ...(version === undefined ? {} : { currentVersion: version }),
    ...(dataFormat === undefined ? {} : { dataFormat }),
    ...(goodImage === undefined ? {} : { lastGoodImage: goodImage }),
    ...(failedTemplate === undefined ? {} : { failedTemplate }),
    ...(rollout === null ? {} : { rollout }),
    ...(volumeSize === null ? {} : { volumeSize: bytesText(volumeSize) }),
    ...(requestedSize === null ? {} : { requestedSize: bytesText(requestedSize) }),
    members: [...members],
    ...(Object.keys(originalClaims).length > 0 && { originalClaims }),
    plan: {
      ...decision.plan,
      blockers: [...decision.plan.blockers],
      since: planSince(previous, decision.plan, generation, observed.nowMs),
    },
    conditions: conditionTypes
      .filter((type) => type !== 'BackedUp' || cluster.spec.backup !== undefined)
      .filter((type) => type !== 'SoleOperator' || previous.operator?.other !== undefined)
      .filter((type) => type !== 'MemorySufficient' || memorySufficient(facts).status === 'False')
      .filter((type) => type !== 'SurvivesZoneLoss' || observed.quorumZone !== undefined)
      .map((type) => conditionOf(type, facts, now)),
  };
}

/** The latest image with which all members were ready. An image that was only just recorded does not count. */
function lastGoodImage({ view, members, previous }: Facts): string | undefined {
  const wanted = view.instances.filter(({ isWanted }) => isWanted);
  const isReady = (name: string): boolean => members.some((member) => member.name === name && member.ready);
  const isGood = wanted.length > 0 && wanted.every(({ name, isOutdated }) => isReady(name) && !isOutdated);
  return isGood ? view.status.image : previous.lastGoodImage;
}

/**
 * The capacity in bytes of the smallest volume that the spec requires; null if unknown. Volumes can differ in size,
 * because an expansion can fail and be reverted for some volumes but succeed for the others.
 */
function smallestVolume(facts: Facts): number | null {
  const sizes = volumesOf(facts).flatMap(({ capacityBytes }) => capacityBytes ?? []);
  return sizes.length === 0 ? null : Math.min(...sizes);
}

/**
 * The size in bytes to which `spec.storage.size` can be lowered; null if there are no volumes. A volume that has
 * finished expanding may stay larger than the spec. A volume that is still expanding cannot return to its former size,
 * because Kubernetes rejects that request.
 */
function revertibleSize(facts: Facts): number | null {
  const volumes = volumesOf(facts);
  if (volumes.length === 0) return null;
  const growing = volumes.filter(({ requestedBytes, capacityBytes }) => (capacityBytes ?? 0) < requestedBytes);
  const smallest = Math.min(...volumes.map(({ requestedBytes }) => requestedBytes));
  return Math.max(smallest, ...growing.map(({ requestedBytes }) => requestedBytes));
}

function volumesOf({ cluster, observed, wantedInstances }: Facts): readonly VolumeView[] {
  const instances = cluster.spec.replicas === 0 ? observed.instances : wantedInstances;
  return instances.flatMap(({ volume }) => volume ?? []);
}

/**
 * `status.replicas`, which the scale subresource reports: the actual number of voters, 0 while all pods are stopped.
 */
function voterCount({ observed, voters }: Facts): number {
  if (observed.configuration !== null) return voters.names.length;
  return observed.instances.filter(({ set, pod }) => set === 'Voters' && pod !== null).length;
}

function conditionOf(type: ConditionType, facts: Facts, now: string): Condition {
  const finding = finders[type](facts);
  const before = facts.previous.conditions?.find((condition) => condition.type === type);
  return {
    type,
    ...finding,
    observedGeneration: facts.cluster.metadata.generation,
    lastTransitionTime: before?.status === finding.status ? before.lastTransitionTime : now,
  };
}

const byNumbers = new Intl.Collator('en', { numeric: true });

/** The version of the cluster: the lowest that any member runs. Undefined if no member has reported one. */
function lowestVersion(members: readonly MemberStatus[]): string | undefined {
  return members
    .map(({ version }) => version)
    .filter((version) => version !== undefined)
    .sort(compareVersions)[0];
}

/** Compares the numbers in the versions; a pre-release comes before its release. */
function compareVersions(a: string, b: string): number {
  const [coreA = '', preA] = a.split(/-(.*)/s);
  const [coreB = '', preB] = b.split(/-(.*)/s);
  return (
    byNumbers.compare(coreA, coreB) ||
    (preA === undefined ? 1 : 0) - (preB === undefined ? 1 : 0) ||
    byNumbers.compare(preA ?? '', preB ?? '')
  );
}
