/** Reads the state of one RaftCluster into a frozen value, from either the caches or the API server. */

import type { ApiCluster } from '../../client/api/membership.ts';
import type { Clock } from '../../platform/runtime/clock.ts';
import { isImportPending } from '../api/etcd-import.ts';
import { podName, type SetName, setName, volumeName } from '../api/names.ts';
import { isReplacingCluster, phaseOf } from '../api/phase.ts';
import type { RefusedWrite } from '../api/refused-write.ts';
import { archiveToRestore, restorerName } from '../api/restore.ts';
import { newRestoreRequest } from '../api/restore-request.ts';
import type { RaftCluster } from '../api/types.ts';
import { deepFreeze } from '../kube/freeze.ts';
import type { Job, PersistentVolumeClaim, Pod, StatefulSet } from '../kube/kinds.ts';
import type { Cache, ObjectName, Stored } from '../kube/types.ts';
import type { Members } from '../members/types.ts';
import { observeAccess } from './cluster/access.ts';
import { type FindTakenSecrets, importBlockers } from './cluster/import-blockers.ts';
import { originOf } from './cluster/origin.ts';
import { rollingElsewhere } from './cluster/other-rollouts.ts';
import { isDetachedFrom, orphansDetachedObjects } from './cluster/ownership.ts';
import { findSettingsError } from './cluster/settings-error.ts';
import { readCluster } from './cluster-kind.ts';
import { viewBackupCheck } from './jobs/backup-check.ts';
import { isRunning, type RaftBackupObject } from './jobs/backup-runs.ts';
import { restorerPod, restorerView } from './jobs/restorer-view.ts';
import { comparisonOf } from './members/hash-check.ts';
import { listInstances } from './members/instances.ts';
import { queryMembers, readConfiguration } from './members/query-members.ts';
import { setView, volumeView } from './members/volume-view.ts';
import { crowdedNode, lacksNodes, nodesFor } from './placement/critical-node.ts';
import { type CheckDeletion, observeDeadNodes } from './placement/dead-nodes.ts';
import { findDiskAffinity, isStranded, type NodeLabel, nodeOfDisk } from './placement/disk.ts';
import { addMissingLabels } from './placement/missing-labels.ts';
import { findQuorumZone } from './placement/quorum-zone.ts';
import { hasRaisedRequest } from './placement/requests.ts';
import { findVolumeObstacle } from './placement/volume-obstacle.ts';
import { splitWords } from './pods/message-patterns.ts';
import { classifyRefusal, explainPending, findDeploymentRefusal } from './pods/pod-causes.ts';
import { nodeView, podView } from './pods/pod-view.ts';
import { findLatest, type WarningsOf } from './pods/warning-events.ts';
import type { Source } from './source.ts';
import type {
  BlockedAction,
  CriticalNode,
  Disk,
  MonitoringContext,
  NodeView,
  Observed,
  ObservedInstance,
  PodView,
  PodWarning,
  RestorerView,
  SetView,
  TemplateTest,
  VolumeView,
} from './types.ts';

export type ObserverParts = {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly operatorImage: string;
  readonly operatorVersion: string;
  readonly operatorFormat: number;
  /** The pod template hashes. They come from the builders in `resources`, which this module does not import. */
  templateHashes(cluster: RaftCluster): Readonly<Record<SetName, string>>;
  membersOf(cluster: RaftCluster): Promise<Members>;
  monitoring(): MonitoringContext;
  refused(cluster: ObjectName): readonly RefusedWrite[];
  blocked(cluster: ObjectName): readonly BlockedAction[];
  readonly warningsOf: WarningsOf;
  /** Absent outside the operator, where the permissions differ. */
  readonly checkDeletion?: CheckDeletion;
  /** Absent outside the operator, and null if the operator cannot run Jobs. */
  readonly backups?: {
    readonly runs: Pick<Cache<RaftBackupObject>, 'list'>;
    readonly jobs: Pick<Cache<Job>, 'get'>;
  } | null;
  /** Absent outside the operator. */
  readonly findTakenSecrets?: FindTakenSecrets;
  /** Absent if the operator cannot run Jobs. */
  readonly readTemplateTest?: ((cluster: RaftCluster) => Promise<TemplateTest>) | undefined;
  /** Absent if the operator cannot run Jobs. */
  readonly isSourceMarked?: ((cluster: RaftCluster) => boolean) | undefined;
  /** Absent outside the operator. */
  readonly readFollowerExit?: (cluster: RaftCluster) => Promise<Observed['followerExit']>;
};

/** How long a pod may take to start before the operator looks up why it is waiting. */
const STARTS_WITHIN_MS = 5_000;

/**
 * Observes a RaftCluster; null if it does not exist.
 *
 * @throws KubeError, SpecNotUnderstood
 */
export async function observe(name: ObjectName, source: Source, parts: ObserverParts): Promise<Observed | null> {
  const object = await source.cluster(name);
  if (object === null) return null;
  const cluster = readCluster(object);
  const [statefulSets, pods, claims, budget, namespace, clusters] = await Promise.all([
    source.statefulSets(name),
    source.pods(name),
    source.claims(name),
    source.budget(name),
    source.namespace(name.namespace),
    cluster.spec.image === undefined ? source.clusters() : [],
  ]);
  const unlabelled = await claimsByName(cluster, claims, source);
  // A cluster's pods and volumes share a few nodes and a storage class, so read each of those once.
  const nodeOf = once((node) => source.node(node));
  const classOf = once((storageClass) => source.storageClass(storageClass));
  const [podViews, volumeViews] = await Promise.all([
    viewPods(pods, cluster, { ...source, node: nodeOf }),
    viewVolumes([...claims, ...unlabelled], cluster, classOf, (claim) =>
      diskOf(claim, pods, { ...source, node: nodeOf }),
    ),
  ]);
  const sets = {
    Voters: await viewSet(statefulSets, cluster, 'Voters', source),
    Readers: await viewSet(statefulSets, cluster, 'Readers', source),
  };
  const members = await parts.membersOf(cluster);
  const responded = await queryMembers(
    members,
    listInstances(cluster, { sets, pods: podViews, volumes: volumeViews }),
    cluster.spec.tls.client.mode !== 'Disabled',
  );
  const nowMs = parts.clock.wallMs();
  const instances = await Promise.all(
    responded.map(async (instance): Promise<ObservedInstance> => {
      const warning = await warningOf(
        instance,
        sets[instance.set],
        { nowMs, namespace: name.namespace },
        parts.warningsOf,
      );
      return warning === undefined ? instance : { ...instance, warning };
    }),
  );
  const reading = await readConfiguration(members, instances, cluster.status.clusterID);
  return deepFreeze({
    nowMs,
    cluster,
    operatorImage: parts.operatorImage,
    operatorVersion: parts.operatorVersion,
    operatorFormat: parts.operatorFormat,
    origin: await originOf(cluster, volumeViews, source),
    ...(isImportPending(cluster) && sets.Voters === null
      ? { importBlockers: await importBlockers(cluster, source, parts.findTakenSecrets) }
      : {}),
    templateHashes: parts.templateHashes(cluster),
    settingsError: findSettingsError(cluster.spec),
    sets,
    instances,
    ...reading,
    criticalNode: await findCriticalNode(cluster, reading.configuration, instances, claims, source),
    ...(await observeDeadNodes({ cluster, sets, instances, nowMs }, source, parts.checkDeletion)),
    quorumZone: await findQuorumZone(reading.configuration?.members ?? [], instances, source),
    comparison: comparisonOf(instances, cluster.status.clusterID, reading.configuration),
    restorer: await viewRestorer(cluster, pods, parts.warningsOf),
    ...(await observeOwnBackups({ cluster, sets, instances }, pods, source, parts)),
    ...(parts.readTemplateTest && { templateTest: await parts.readTemplateTest(cluster) }),
    ...(parts.isSourceMarked && { isSourceMarked: parts.isSourceMarked(cluster) }),
    ...(parts.readFollowerExit && { followerExit: await parts.readFollowerExit(cluster) }),
    access: await observeAccess(cluster, pods, source),
    pdb:
      budget === null
        ? null
        : {
            minAvailable: Number(budget.spec?.minAvailable ?? 0),
            disruptionsAllowed: budget.status?.disruptionsAllowed ?? 0,
          },
    refused: parts.refused(name),
    blocked: parts.blocked(name),
    isNamespaceTerminating:
      namespace !== 'Absent' && namespace !== 'NotKnown' && namespace.metadata.deletionTimestamp !== undefined,
    rollingElsewhere: rollingElsewhere(name, clusters, parts.operatorImage, nowMs),
    ...parts.monitoring(),
  });
}

/** Why a pod does not start or is not created, if the pod's own status does not say. */
async function warningOf(
  { pod, volume, name, ordinal }: ObservedInstance,
  set: SetView | null,
  { nowMs, namespace }: { readonly nowMs: number; readonly namespace: string },
  warningsOf: WarningsOf,
): Promise<PodWarning | undefined> {
  if (pod === null) {
    if (set === null || set.isTerminating || ordinal < set.start || ordinal >= set.start + set.replicas)
      return undefined;
    const warnings = await warningsOf({ namespace, by: { uid: set.uid } });
    const refusal = findLatest(warnings.filter(({ note }) => splitWords(note).includes(name)));
    return refusal && classifyRefusal(refusal);
  }
  const isExplained = pod.unschedulable !== null || pod.waitingReason !== null || pod.deletionDueMs !== null;
  if (pod.phase !== 'Pending' || isExplained || nowMs - pod.createdMs < STARTS_WITHIN_MS) return undefined;
  return explainPending(await warningsOf({ namespace, by: { uid: pod.uid } }), volume?.diskName);
}

/**
 * The state of the restore pod. Two problems show only in events, so this function reads them: a missing Secret, which
 * the pod's status omits, and the API server's rejection of the pod.
 */
async function viewRestorer(
  cluster: RaftCluster,
  pods: readonly Stored<Pod>[],
  warningsOf: WarningsOf,
): Promise<RestorerView | null> {
  const view = restorerView(cluster, pods);
  const { namespace } = cluster.metadata;
  if (archiveToRestore(cluster) === null || (view !== null && view.kind !== 'Starting')) return view;
  const pod = restorerPod(pods);
  const warnings = await warningsOf({ namespace, by: pod === undefined ? 'ReplicaSets' : { uid: pod.metadata.uid } });
  const warning = pod === undefined ? findDeploymentRefusal(warnings, restorerName(cluster)) : warnings[0];
  return warning === undefined ? view : { kind: 'Failed', problem: warning.message };
}

/** What the check for existing backups and a restore in place need. Neither costs a running cluster any request. */
async function observeOwnBackups(
  seen: Pick<Observed, 'cluster' | 'sets' | 'instances'>,
  pods: readonly Stored<Pod>[],
  source: Source,
  { backups, warningsOf, checkDeletion }: ObserverParts,
): Promise<Pick<Observed, 'backupCheck' | 'lastBackup' | 'isLastBackupReady' | 'runningBackup' | 'volumeObstacle'>> {
  const { metadata, spec, status } = seen.cluster;
  if (spec.backup === undefined) return {};
  if (phaseOf(status) === 'New') {
    if (backups === undefined) return {};
    return { backupCheck: await viewBackupCheck(metadata, spec.backup, pods, backups?.jobs ?? null, warningsOf) };
  }
  if (!isReplacingCluster(status) && newRestoreRequest(seen.cluster) === null) return {};
  const runs = backups?.runs.list(metadata.namespace) ?? [];
  const last = runs.find((run) => run.metadata.name === status.restore?.former?.lastBackup);
  const job = last && backups?.jobs.get(metadata.namespace, last.metadata.name);
  return {
    lastBackup: last?.status,
    isLastBackupReady: (job?.status?.ready ?? 0) > 0,
    runningBackup: runs.find((run) => run.spec?.clusterName === metadata.name && isRunning(run))?.metadata.name,
    volumeObstacle: await findVolumeObstacle(seen, source, checkDeletion),
  };
}

async function viewPods(
  pods: readonly Stored<Pod>[],
  { spec }: RaftCluster,
  source: Source,
): Promise<ReadonlyMap<string, PodView>> {
  const views = pods.map(async (pod) => {
    const node = pod.spec?.nodeName;
    const view = podView(pod, node === undefined ? 'NotKnown' : await source.node(node), spec.bootstrap?.restore?.url);
    return addMissingLabels(view, spec, source);
  });
  return new Map((await Promise.all(views)).map((view) => [view.name, view]));
}

async function viewVolumes(
  claims: readonly Stored<PersistentVolumeClaim>[],
  cluster: RaftCluster,
  classOf: Source['storageClass'],
  diskOfClaim: (claim: Stored<PersistentVolumeClaim>) => Promise<Disk>,
): Promise<ReadonlyMap<string, VolumeView>> {
  const views = claims.map(async (claim) => {
    const storageClass = claim.spec?.storageClassName;
    return volumeView(claim, cluster, storageClass ? await classOf(storageClass) : 'Absent', await diskOfClaim(claim));
  });
  return new Map((await Promise.all(views)).map((view) => [view.name, view]));
}

/**
 * Finds the claims of current and future members that lack the operator's labels, such as manually copied claims or
 * those of another application. The StatefulSet matches claims by name, so a pod mounts them regardless.
 */
async function claimsByName(
  { metadata: { namespace, name: cluster }, spec, status }: RaftCluster,
  listed: readonly Stored<PersistentVolumeClaim>[],
  source: Source,
): Promise<readonly Stored<PersistentVolumeClaim>[]> {
  const known = new Set(listed.map(({ metadata }) => metadata.name));
  const podsOf = (set: SetName, length: number): readonly string[] =>
    Array.from({ length }, (_, ordinal) => podName(cluster, set, ordinal));
  const pods = new Set([
    ...(status.members ?? []).map(({ name }) => name),
    ...podsOf('Voters', spec.replicas),
    ...podsOf('Readers', spec.readReplicas),
  ]);
  const missing = [...pods].map(volumeName).filter((name) => !known.has(name));
  const found = await Promise.all(missing.map((name) => source.claim({ namespace, name })));
  return found.filter((claim) => claim !== null);
}

/** Memoizes reads by name. */
function once<T>(read: (name: string) => Promise<T>): (name: string) => Promise<T> {
  const readings = new Map<string, Promise<T>>();
  return (name) => {
    const reading = readings.get(name) ?? read(name);
    readings.set(name, reading);
    return reading;
  };
}

async function findCriticalNode(
  { spec }: RaftCluster,
  configuration: ApiCluster | null,
  instances: readonly ObservedInstance[],
  claims: readonly Stored<PersistentVolumeClaim>[],
  source: Source,
): Promise<CriticalNode | null> {
  const { members = [] } = configuration ?? {};
  const crowded = crowdedNode(members, instances);
  if (crowded === null) return null;
  const voters = instances.filter(({ name }) =>
    members.some((member) => member.name === name && member.role === 'Voter'),
  );
  const taken = new Set(voters.flatMap(({ pod }) => pod?.node?.name ?? []));
  const nodes = await source.nodes();
  const candidateNodes = crowded.voters.map(async (name) => {
    const volume = claims.find(({ metadata }) => metadata.name === volumeName(name))?.spec?.volumeName;
    const disk = volume === undefined ? 'Absent' : await source.persistentVolume(volume);
    return [name, nodesFor(spec, nodes, taken, disk === 'Absent' || disk === 'NotKnown' ? null : disk)] as const;
  });
  return {
    ...crowded,
    candidateNodes: Object.fromEntries(await Promise.all(candidateNodes)),
    lacksNodes: lacksNodes(spec, nodes, taken, voters.length),
  };
}

async function diskOf(
  { metadata, spec }: Stored<PersistentVolumeClaim>,
  pods: readonly Stored<Pod>[],
  source: Source,
): Promise<Disk> {
  const disk = spec?.volumeName === undefined ? 'Absent' : await source.persistentVolume(spec.volumeName);
  if (disk === 'Absent' || disk === 'NotKnown') return { kind: 'NotKnown' };
  const label = nodeOfDisk(disk);
  const pod = pods.find((one) => volumeName(one.metadata.name) === metadata.name);
  const node = pod?.spec?.nodeName ? await source.node(pod.spec.nodeName) : undefined;
  const isWaitedFor = pod !== undefined && node === undefined;
  const affinity = node && label === null ? findDiskAffinity(disk, node) : undefined;
  const reach = {
    ...(affinity && { affinity }),
    ...(isWaitedFor && isStranded(disk, await source.nodes()) && ({ isStranded: true } as const)),
  };
  if (label === null) return { kind: 'OnNetwork', ...reach };
  const hosts = node === undefined ? await viewNodesWith(label, source) : null;
  const isNodeGone = isWaitedFor && hosts?.every(({ isOutOfService }) => isOutOfService) === true;
  // A CSI driver labels its node only once it has registered, so a missing label proves nothing.
  const isNodeDeleted = isNodeGone && hosts.length === 0 && (await source.node(label.value)) === 'Absent';
  const isPodElsewhere = typeof node === 'object' && (node.metadata.labels?.[label.key] ?? label.value) !== label.value;
  return {
    kind: 'InNode',
    node: label.value,
    isNodeGone,
    ...(isNodeDeleted && { isNodeDeleted }),
    ...(hosts?.length === 1 && { host: hosts[0]! }),
    ...(isPodElsewhere && { isPodElsewhere }),
    ...reach,
  };
}

/** Null if the operator may not read nodes. */
async function viewNodesWith(label: NodeLabel, source: Source): Promise<readonly NodeView[] | null> {
  const nodes = await source.nodesWith(label);
  return nodes === 'NotKnown' ? null : nodes.map((node) => nodeView(node.metadata.name, node));
}

async function viewSet(
  sets: readonly Stored<StatefulSet>[],
  cluster: RaftCluster,
  set: SetName,
  source: Source,
): Promise<SetView | null> {
  const found = sets.find(({ metadata }) => metadata.name === setName(cluster.metadata.name, set));
  if (found === undefined) return null;
  const isOwned = isDetachedFrom(cluster, found.metadata) && !(await orphansDetachedObjects(cluster, source));
  return {
    ...setView(found),
    ...(isOwned && { ownerUid: cluster.metadata.uid }),
    ...(hasRaisedRequest(cluster.spec, found) && { hasRaisedRequest: true }),
  };
}
