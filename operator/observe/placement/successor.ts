/**
 * Decides whether a member on a dead node can have a successor. Its removal is irreversible, and so is the placement of
 * a disk that cannot move. Such a disk therefore needs a volume on an equally safe node. Missing information means no.
 */
import * as z from 'zod';
import { memberContainer, volumeName } from '../../api/names.ts';
import { quantityValue } from '../../api/quantity.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { Node, PersistentVolume, PodSpec } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { RaftClusterObject } from '../cluster-kind.ts';
import { findHomeNode, type Observed, type ObservedInstance, type SuccessorNeed } from '../types.ts';
import { isMovable, listConfiningLabels } from './disk.ts';
import { selects } from './node-constraints.ts';
import { exceedsAllocatable } from './requests.ts';
import { listSpareNodes, ZONE } from './spare-nodes.ts';
import { countSpareVolumes, findDefaultClass, type Storage } from './spare-volumes.ts';

export type Inventory = {
  readonly cluster: RaftCluster;
  readonly sets: Observed['sets'];
  readonly instances: readonly ObservedInstance[];
  readonly nodes: readonly Stored<Node>[];
  readonly volumes: Storage['volumes'];
  readonly classes: Storage['classes'] | 'NotKnown';
  /** All RaftClusters, which compete for static volumes. */
  readonly clusters: readonly Stored<RaftClusterObject>[];
};

const storageSchema = z.object({ storage: z.object({ storageClassName: z.string() }) });
const inactiveSchema = z.union([
  z.object({ paused: z.literal(true) }),
  z.object({ healing: z.object({ mode: z.literal('Disabled') }) }),
]);

/** The first thing that the instance's successor would lack; null if it lacks nothing. */
export function findSuccessorNeed(instance: ObservedInstance, inventory: Inventory): SuccessorNeed | null {
  const allowed = listSpareNodes(inventory.cluster, instance, inventory.instances, inventory.nodes);
  if (allowed.length === 0) return 'AllowedNode';
  const disk = findDisk(instance, inventory);
  if (disk === undefined) return 'StorageInformation';
  if (isMovable(disk, allowed)) return null;
  const large = keepLargeEnough(allowed, inventory.cluster);
  if (instance.set === 'Readers')
    return large.length === 0 ? 'LargerNode' : findVolumeNeed(instance, disk, large, inventory);

  const voters = inventory.instances.filter((other) => other !== instance && other.set === 'Voters');
  const taken = voters.map((voter) => findHomeNode(voter)?.name);
  const free = allowed.filter(({ metadata }) => !taken.includes(metadata.name));
  // The successor of an earlier replacement may not have taken its node yet.
  const unplaced = voters.filter((voter) => awaitsVolume(voter, inventory.cluster)).length;
  if (free.length <= unplaced) return 'NodeWithoutVoter';
  const safe = keepSafeZones(free, instance, inventory);
  if (safe.length <= unplaced) return 'ZoneWithoutQuorum';
  // The user's own spread may let the scheduler choose any free node.
  if (inventory.cluster.spec.scheduling.defaults === 'Required' && safe.length < free.length) return 'ZoneSpread';
  const fitting = safe.filter((node) => large.includes(node));
  return fitting.length <= unplaced ? 'LargerNode' : findVolumeNeed(instance, disk, fitting, inventory);
}

/** Whether the instance's disk is known to be usable on every spare node. */
export function hasMovableDisk(instance: ObservedInstance, inventory: Inventory): boolean {
  const disk = findDisk(instance, inventory);
  if (disk === undefined || instance.volume?.disk.kind === 'InNode') return false;
  return isMovable(disk, listSpareNodes(inventory.cluster, instance, inventory.instances, inventory.nodes));
}

/** Drops the nodes that are too small even when they are empty. */
function keepLargeEnough(nodes: Inventory['nodes'], { spec }: RaftCluster): Inventory['nodes'] {
  const pod = { containers: [{ name: memberContainer, resources: spec.resources }, ...spec.podTemplate.sidecars] };
  return nodes.filter((node) => !exceedsAllocatable(pod as PodSpec, node));
}

/** Drops the nodes on which this voter would give a zone a quorum that it does not have now. */
function keepSafeZones(
  nodes: Inventory['nodes'],
  instance: ObservedInstance,
  inventory: Inventory,
): Inventory['nodes'] {
  const { cluster, instances } = inventory;
  const voters = instances.filter((one) => one.set === 'Voters' && isInSpec(one, cluster));
  const zones = voters.filter((voter) => voter !== instance).map((voter) => findZone(voter, inventory));
  const countIn = (zone: string | undefined): number => zones.filter((other) => other === zone).length;
  const isQuorum = (count: number): boolean => 2 * count > voters.length;
  return nodes.filter(({ metadata }) => {
    const zone = metadata.labels?.[ZONE];
    if (zone === findHomeNode(instance)?.zone) return true;
    // A voter in an unknown zone may be in this one.
    return zone !== undefined && (isQuorum(countIn(zone)) || !isQuorum(countIn(zone) + countIn(undefined) + 1));
  });
}

function findZone(instance: ObservedInstance, inventory: Inventory): string | undefined {
  if (awaitsVolume(instance, inventory.cluster)) return undefined;
  const home = findHomeNode(instance);
  if (home !== null) return home.zone;
  const required = findDisk(instance, inventory)?.spec?.nodeAffinity?.required;
  const near = inventory.nodes.filter(({ metadata }) => selects(required, metadata.labels ?? {}));
  const [zone, ...others] = new Set(near.map(({ metadata }) => metadata.labels?.[ZONE]));
  return others.length === 0 ? zone : undefined;
}

function findVolumeNeed(
  instance: ObservedInstance,
  disk: PersistentVolume,
  spareNodes: Inventory['nodes'],
  { cluster, clusters, sets, instances, nodes, classes, volumes }: Inventory,
): SuccessorNeed | null {
  if (classes === 'NotKnown') return 'StorageInformation';
  const defaultClass = findDefaultClass(classes);
  const { storageClassName, size } = cluster.spec.storage;
  // The StatefulSet creates the claim, and keeps its class after the spec has changed.
  const live = sets[instance.set];
  const className = (live === null ? storageClassName : live.claimClass) ?? defaultClass;
  const requestedBytes = Math.max(quantityValue(size) ?? 0, instance.volume?.requestedBytes ?? 0);
  const claim = {
    namespace: cluster.metadata.namespace,
    name: volumeName(instance.name),
    className,
    requestedBytes,
    topologyKeys: listConfiningLabels(disk),
  };
  // A driver labels the nodes that it serves. A key that the old node lacks too, such as the beta zone label, is translated.
  const home = nodes.find(({ metadata }) => metadata.name === findHomeNode(instance)?.name)?.metadata.labels ?? {};
  const driverLabels = claim.topologyKeys.filter((key) => key in home);
  const withDriver = spareNodes.filter(({ metadata: { labels = {} } }) => driverLabels.every((key) => key in labels));
  // The volumes come from a cache, which may be older than the claims.
  const unused = volumes.filter(({ metadata }) => !instances.some(({ volume }) => volume?.diskName === metadata.name));
  const spares = countSpareVolumes(claim, withDriver, { nodes, classes, volumes: unused });
  if (spares === 'Misplaced') return 'DelayedBinding';
  if (spares === 0) return 'Volume';
  const rivals = [
    ...instances.filter((other) => other !== instance && awaitsVolume(other, cluster)),
    ...clusters
      .filter((other) => listClasses(other, volumes, defaultClass).includes(className))
      .flatMap((other) => listRivals(other, cluster)),
  ];
  return spares > rivals.length ? null : 'UncontestedVolume';
}

/** The classes that a cluster's next claim may get. Its StatefulSets may still have the class of its current volumes. */
function listClasses(
  { metadata, spec, status }: Stored<RaftClusterObject>,
  volumes: Inventory['volumes'],
  defaultClass: string,
): readonly string[] {
  const claims = (status?.members ?? []).map(({ name }) => volumeName(name));
  const current = volumes.filter(
    ({ spec: { claimRef } = {} }) =>
      claimRef?.namespace === metadata.namespace && claims.includes(claimRef?.name ?? ''),
  );
  return [
    storageSchema.safeParse(spec).data?.storage.storageClassName ?? defaultClass,
    ...current.map((volume) => volume.spec?.storageClassName ?? ''),
  ];
}

/**
 * The members of another cluster that get a spare volume first. The timers of all clusters on a dead node expire
 * together, so the lower UID takes precedence until a replacement has begun.
 */
function listRivals({ metadata, spec, status }: Stored<RaftClusterObject>, own: RaftCluster): readonly string[] {
  if (metadata.uid === own.metadata.uid) return [];
  const { members = [], replacing, replacements = [] } = status ?? {};
  const hasPrecedence = metadata.uid < own.metadata.uid && !inactiveSchema.safeParse(spec).success;
  const waiting = members.filter(({ name, role, node, noContact }) =>
    noContact === undefined
      ? role === 'None' && node === undefined && replacements.some((one) => one.name === name)
      : hasPrecedence,
  );
  return [...new Set([...waiting, replacing].flatMap((member) => member?.name ?? []))];
}

function findDisk({ volume }: ObservedInstance, { volumes }: Inventory): PersistentVolume | undefined {
  return volumes.find(({ metadata }) => metadata.name === volume?.diskName);
}

function awaitsVolume(instance: ObservedInstance, cluster: RaftCluster): boolean {
  return isInSpec(instance, cluster) && (instance.volume?.diskName === undefined || instance.volume.isTerminating);
}

function isInSpec({ set, ordinal }: ObservedInstance, { spec }: RaftCluster): boolean {
  return ordinal < (set === 'Voters' ? spec.replicas : spec.readReplicas);
}
