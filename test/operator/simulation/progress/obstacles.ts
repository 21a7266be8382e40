/**
 * The states that need a person. docs/kubernetes/manual-intervention.md lists the same ones. Each is recognized from the
 * simulated world and the spec, never from the operator's status. In any other state, the operator must finish alone.
 */
import { annotations, parsePodName, type SetName, setName } from '../../../../operator/api/names.ts';
import { readSavedTemplate } from '../../../../operator/api/saved-template.ts';
import type { RaftClusterSpec } from '../../../../operator/api/types.ts';
import { canPeer, hasExpiredCertificate, missingSecretWarning, mountedCertificate } from '../certificates.ts';
import { BROKEN, CRASHING } from '../images.ts';
import type { Directory } from '../model-members.ts';
import { isTooLarge, nodeOf } from '../nodes.ts';
import type { Fields, Live } from '../object-store.ts';
import {
  claimHolders,
  findClaim,
  hasSnapshot,
  memberPods,
  podImage,
  podSpec,
  podStatus,
  requestedMillicores,
} from '../pods.ts';
import { MISSING_PRIORITY_CLASS } from '../policies.ts';
import { FORMER, NAME, NAMESPACE } from '../stored-cluster.ts';
import type { World } from '../world.ts';

export type Situation = World & {
  readonly spec: () => RaftClusterSpec;
  /** The pod template that the spec describes, after the mutating webhook. */
  readonly wantedTemplate: (set: SetName) => Fields;
};

export const obstacles = {
  'Unresponsive node': ({ store, nodes }) => memberPods(store).some((pod) => nodes.faultOf(nodeOf(pod)) === 'Silent'),
  'Missing storage driver': ({ store, nodes }) =>
    memberPods(store).some((pod) => podStatus(pod).phase === 'Pending' && nodes.faultOf(nodeOf(pod)) === 'NoDriver'),
  'Expired certificate': dependsOnExpiredCertificate,
  'Insufficient capacity': lacksCapacity,
  'Spec that cannot run': hasUnusableTemplate,
  'Failed trial with one or two voters': (situation) =>
    situation.members.votersOf(situation.members.clusterId()).length <= 2 &&
    wasTemplateRejected(situation) &&
    !hasUnusableTemplate(situation) &&
    !lacksCapacity(situation),
  'Failed disk of a new read replica': hasFailedDiskWithoutProvenTemplate,
  'Deleted claim': ({ store }) => claimHolders(store).length > 0,
  'Conflicting volumes': hasConflictingVolumes,
  'Lost quorum': (world) => countCopies(world) > 0 && !hasQuorumOfData(world),
  'Lost data': (world) =>
    countCopies(world) === 0 && (world.members.hasLostDirectory || world.members.clusterId() !== ''),
} satisfies Record<string, (situation: Situation) => boolean>;

export type Obstacle = keyof typeof obstacles;

export function findObstacles(situation: Situation): Obstacle[] {
  return (Object.keys(obstacles) as Obstacle[]).filter((name) => obstacles[name](situation));
}

export function wasTemplateRejected({ policies, wantedTemplate }: Situation): boolean {
  return (['Voters', 'Readers'] as const).some((set) =>
    policies.rejectedTemplates.has((wantedTemplate(set) as Live).metadata.annotations?.[annotations.templateHash]),
  );
}

export function hasQuorumOfData(world: Omit<World, 'policies'>): boolean {
  return 2 * countCopies(world) > world.members.votersOf(world.members.clusterId()).length;
}

/** Counts the voters whose data directory is usable. */
function countCopies(world: Omit<World, 'policies'>): number {
  const { store, members, nodes } = world;
  return members.votersOf(members.clusterId()).filter(({ name, incarnation }) => {
    const claim = findClaim(store, name);
    if (claim === null || nodes.missingForMs(claim) !== null) return false;
    const directory = members.directories.get(claim.metadata.uid);
    return directory?.incarnation === incarnation && !directory.isDamaged && !hasMissedSnapshot(world, name, directory);
  }).length;
}

/** An initial member that was not bootstrapped has no data, and can get it only while its pod has the snapshot. */
function hasMissedSnapshot({ store, members }: Omit<World, 'policies'>, name: string, { grant }: Directory): boolean {
  if (grant !== null) return false;
  const isRestored = [...members.directories.values()].some(
    (other) => other.grant?.clusterId === members.clusterId() && other.grant.founding?.snapshot_path !== undefined,
  );
  const pod = store.get('Pod', NAMESPACE, name);
  return isRestored && pod !== null && !hasSnapshot(pod);
}

/** Another Secret reaches a pod only with a restart, so it cannot help a voter that a degraded quorum needs. */
function dependsOnExpiredCertificate({ store, members, spec, wantedTemplate }: Situation): boolean {
  const voters = members.votersOf(members.clusterId()).map(({ name }) => name);
  const serving = memberPods(store).filter(
    ({ metadata: { name } }) => voters.includes(name) && members.isServing(name),
  );
  const isEachNeeded =
    serving.length < Math.max(voters.length, spec().replicas) && 2 * (serving.length - 1) <= voters.length;
  return [wantedTemplate('Voters'), ...(isEachNeeded ? serving : [])].some((pod) => hasExpiredCertificate(store, pod));
}

/** Whether the data of a deleted RaftCluster is in the way of a restore, or on a claim that no member uses. */
function hasConflictingVolumes({ store, members, spec }: Situation): boolean {
  const id = members.clusterId();
  if (spec().bootstrap !== undefined && id === FORMER) return true;
  const owner = store.list('RaftCluster')[0]?.metadata.uid;
  const used = members.rafts.get(id)?.members.map(({ incarnation }) => incarnation) ?? [];
  return store.list('PersistentVolumeClaim').some(({ metadata }) => {
    const directory = members.directories.get(metadata.uid);
    const isLeftOver = directory !== undefined && !used.includes(directory.incarnation);
    return isLeftOver && metadata.annotations?.[annotations.ownerUid] !== owner;
  });
}

function lacksCapacity({ store, members, spec, wantedTemplate, nodes, policies }: Situation): boolean {
  const { replicas, readReplicas } = spec();
  const template = wantedTemplate('Voters');
  if (!isTooLarge(template) && (replicas + readReplicas) * requestedMillicores(template) > policies.quotaMillicores)
    return true;
  // Above the quota, not even a smaller pod is accepted.
  if (memberPods(store).reduce((sum, pod) => sum + requestedMillicores(pod), 0) > policies.quotaMillicores) return true;
  if (!isTooLarge(template) && requestOfMembers({ store, members }, template) > policies.quotaMillicores) return true;
  const fits = (set: SetName, length: number): boolean =>
    nodes.canPlace(
      Array.from({ length }, (_, ordinal) => `${setName(NAME, set)}-${ordinal}`),
      template,
    );
  // The anti-affinity of running pods applies until they restart, which requires room for the current voters.
  const voters = members.votersOf(members.clusterId()).map(({ name }) => name);
  const isCrowded = memberPods(store).some((pod) => nodeOf(pod) !== '' && !nodes.canPlace(voters, pod));
  // A scale-in never goes below `replicas` voters, so a missing ordinal must join before a surplus one leaves.
  const missing = Array.from({ length: replicas }, (_, ordinal) => `${NAME}-${ordinal}`).find(
    (name) => !voters.includes(name),
  );
  const needsSpareNode =
    missing !== undefined &&
    voters.length === replicas &&
    voters.every((name) => members.isServing(name)) &&
    !nodes.canPlace([...voters, missing], template);
  return isCrowded || needsSpareNode || !fits('Voters', replicas) || !fits('Readers', readReplicas);
}

/**
 * The millicores that the members need before a rollout can lower their requests. It waits for a member whose pod is
 * rejected, because that pod would take the quota that a restarted voter needs to return to the proven template.
 */
function requestOfMembers(world: Pick<World, 'store' | 'members'>, template: Fields): number {
  const { store, members } = world;
  const nextTemplate = (name: string): Fields => {
    if (!hasFailedDisk(world, name)) return template;
    // A member must also fail with the proven template before it is replaced.
    const set = store.get('StatefulSet', NAMESPACE, setName(NAME, parsePodName(NAME, name)!.set));
    return readSavedTemplate(set?.metadata.annotations)?.template ?? template;
  };
  return (members.rafts.get(members.clusterId())?.members ?? [])
    .map(({ name }) => store.get('Pod', NAMESPACE, name) ?? nextTemplate(name))
    .reduce((sum, pod) => sum + requestedMillicores(pod), 0);
}

function hasFailedDisk({ store, members }: Pick<World, 'store' | 'members'>, name: string): boolean {
  return members.directories.get(findClaim(store, name)?.metadata.uid ?? '')?.diskFault !== undefined;
}

/** No read replica shows that the pod template works, so a crash does not prove that the disk has failed. */
function hasFailedDiskWithoutProvenTemplate({ store, members }: Situation): boolean {
  const set = store.get('StatefulSet', NAMESPACE, setName(NAME, 'Readers'));
  if (set === null || set.metadata.annotations?.[annotations.provenTemplate] !== undefined) return false;
  const readers = memberPods(store)
    .map(({ metadata }) => metadata.name)
    .filter((name) => parsePodName(NAME, name)?.set === 'Readers');
  return readers.length > 0 && readers.every((name) => hasFailedDisk({ store, members }, name));
}

function hasUnusableTemplate({ store, members, wantedTemplate }: Situation): boolean {
  const template = wantedTemplate('Voters');
  const wanted = mountedCertificate(store, template, 'peer');
  // A rolling update cannot reach a CA that the serving members do not trust.
  const serving = memberPods(store).filter(({ metadata }) => members.isServing(metadata.name));
  return (
    [BROKEN, CRASHING].some((image) => podImage(template).endsWith(image)) ||
    isTooLarge(template) ||
    podSpec(template).priorityClassName === MISSING_PRIORITY_CLASS ||
    missingSecretWarning(store, template) !== null ||
    (serving.length > 1 && serving.some((pod) => !canPeer(wanted, mountedCertificate(store, pod, 'peer'))))
  );
}
