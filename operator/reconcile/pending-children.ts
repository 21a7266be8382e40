/** Compares the desired and live child objects of a RaftCluster. */

import { isIP } from 'node:net';
import { appliedHash, type ChildWrite, childWrites, type OwnedChild } from '../actions/children.ts';
import type { ResourceWrite } from '../actions/resource-writes.ts';
import {
  annotations,
  defaultAccessPolicy,
  deletionMarker,
  isOwnTrafficPolicy,
  labels,
  leaderService,
  type SetName,
  setName,
  templateTestLabels,
} from '../api/names.ts';
import { readSavedTemplate } from '../api/saved-template.ts';
import { finalizer, orphanFinalizer, type RaftCluster } from '../api/types.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import { childObjects } from '../decide/child-objects.ts';
import { controllerOf } from '../kube/controller-of.ts';
import {
  type Job,
  jobKind,
  networkPolicyKind,
  podDisruptionBudgetKind,
  type StatefulSet,
  secretKind,
  serviceKind,
  statefulSetKind,
} from '../kube/kinds.ts';
import type { Cache, Kind, KubeObject, ObjectMeta, Stored } from '../kube/types.ts';
import { ownerUidOf } from '../observe/cluster/ownership.ts';
import type { Observed } from '../observe/types.ts';
import type { DesiredState } from '../plan/decision.ts';
import { backupCheckJob } from '../procedures/restore/objects/backup-check-job.ts';
import { templateTestJob } from '../procedures/rollout/objects/template-test-job.ts';
import { sourceMarkerJob } from '../procedures/standby/objects/source-marker-job.ts';
import { deletionMarkerService } from '../resources/deletion-protection.ts';
import type { ChildObject, LeaderAddress, LiveSet } from '../resources/types.ts';
import { withCommonMetadata } from '../resources/user-metadata.ts';

/**
 * Returns the writes that bring the child objects to their desired state.
 *
 * @param sets the StatefulSets, from the same read as `observed`
 * @param operatorNamespace the namespace in which the operator runs
 */
export function pendingChildren(
  observed: Observed,
  desired: DesiredState,
  sets: readonly Stored<StatefulSet>[],
  caches: OperatorCaches,
  operatorNamespace: string,
): readonly ChildWrite[] {
  const owned = ownedChildren(observed.cluster, caches);
  const writes = childWrites(
    wantedChildren(observed, desired, sets, caches, operatorNamespace),
    owned,
    (kind, name) => {
      if (kind.kind === 'StatefulSet') return sets.find(({ metadata }) => metadata.name === name) ?? null;
      return (
        owned.find((child) => child.kind.kind === kind.kind && child.object.metadata.name === name)?.object ?? null
      );
    },
  );
  // Never restore the marker's owner reference: the user may have orphaned it since the cluster was observed.
  const marker = deletionMarker(observed.cluster.metadata.name);
  return [
    ...writes.filter(({ verb, object }) => object.metadata.name !== marker || verb === 'Create' || verb === 'Delete'),
    ...pendingJobs(observed.cluster, desired, caches),
  ];
}

/** A Job's template is immutable, so an outdated Job is deleted, and a later reconciliation creates it again. */
export function pendingJobs(
  cluster: RaftCluster,
  desired: DesiredState,
  caches: OperatorCaches,
): readonly ChildWrite[] {
  const { revisionToTest } = desired;
  const jobs = caches.backups?.jobs.list(cluster.metadata.namespace).filter((job) => isOwnJob(cluster, job)) ?? [];
  const wanted = [
    revisionToTest === undefined ? null : templateTestJob(cluster, desired, revisionToTest),
    sourceMarkerJob(cluster, desired),
    backupCheckJob(cluster, desired),
  ];
  return childWrites(
    wanted.flatMap((job) => (job === null ? [] : [{ kind: jobKind, object: withCommonMetadata(cluster, job) }])),
    jobs.map((object) => ({ kind: jobKind, object })),
    (_, name) => jobs.find(({ metadata }) => metadata.name === name) ?? null,
  )
    .filter(({ verb }) => verb !== 'PutBack')
    .map((write) => (write.verb === 'Change' ? { ...write, verb: 'Delete' } : write));
}

/** Includes a test Job that an earlier RaftCluster of the same name has orphaned, because it would retry forever. */
function isOwnJob({ metadata: { name, uid } }: RaftCluster, job: Stored<Job>): boolean {
  const owner = controllerOf(job.metadata);
  if (owner !== undefined) return owner.uid === uid;
  const podLabels = job.spec?.template.metadata?.labels;
  return Object.entries(templateTestLabels(name)).every(([label, value]) => podLabels?.[label] === value);
}

/** The only writes during a pause. Without them, a foreground deletion would remove a protected cluster's objects. */
export function pendingProtection(
  { cluster, isNamespaceTerminating }: Observed,
  sets: readonly Stored<StatefulSet>[],
  caches: OperatorCaches,
): readonly ResourceWrite[] {
  const { namespace, name, uid, finalizers = [] } = cluster.metadata;
  const isProtected = cluster.spec.deletionProtection && finalizers.includes(finalizer) && !isNamespaceTerminating;
  if (!cluster.spec.paused || !isProtected || finalizers.includes(orphanFinalizer)) return [];
  const marker = {
    kind: serviceKind,
    object: withCommonMetadata(cluster, deletionMarkerService(cluster)),
  } as ChildObject;
  const attached = [
    ...caches.secrets.list(namespace).map((object) => ({ kind: secretKind, object })),
    ...sets.map((object) => ({ kind: statefulSetKind, object })),
    ...ownedChildren(cluster, caches),
  ].filter(({ object: { metadata } }) => controllerOf(metadata)?.uid === uid && metadata.name !== deletionMarker(name));
  return [
    ...attached.map((child): ResourceWrite => ({ verb: 'Detach', ...child })),
    ...(caches.services.get(namespace, deletionMarker(name)) === null ? childWrites([marker], [], () => null) : []),
  ];
}

function wantedChildren(
  { cluster, hasPodMonitors, hasPrometheusRules, hasGrafanaDashboards, chartInstallsAlerts }: Observed,
  desired: DesiredState,
  sets: readonly Stored<StatefulSet>[],
  caches: OperatorCaches,
  operatorNamespace: string,
): readonly ChildObject[] {
  return childObjects(cluster, desired, {
    sets: { Voters: liveSet(cluster, sets, 'Voters'), Readers: liveSet(cluster, sets, 'Readers') },
    leader: leaderAddress(cluster, desired.leaderPod, caches),
    operatorNamespace,
    hasPodMonitors,
    hasPrometheusRules,
    hasGrafanaDashboards,
    chartInstallsAlerts,
  });
}

/** The RaftCluster's existing objects that are deleted when the spec no longer requires them. */
function ownedChildren(cluster: RaftCluster, caches: OperatorCaches): readonly OwnedChild[] {
  const { namespace, name, uid } = cluster.metadata;
  const isOwned = ({ kind }: Cache<KubeObject>, { metadata }: Stored<KubeObject>): boolean =>
    metadata.labels?.[labels.cluster] !== undefined &&
    (ownerUidOf(metadata) === uid || isBlockingLeftover(name, kind, metadata));
  const pruned = [
    caches.services,
    caches.endpointSlices,
    caches.budgets,
    caches.deployments,
    caches.networkPolicies,
    ...caches.monitoring,
  ] as unknown as readonly (Cache<KubeObject> | null)[];
  return pruned.flatMap(
    (cache) =>
      cache
        ?.list(namespace)
        .filter((object) => isOwned(cache, object))
        .map((object) => ({ kind: cache.kind, object })) ?? [],
  );
}

/**
 * Whether an orphaned or restored object would block clients or evictions forever. Other leftovers stay: a log archiver,
 * for example, must keep running although the new RaftCluster's status records no backup yet.
 */
function isBlockingLeftover(cluster: string, kind: Kind<KubeObject>, metadata: ObjectMeta): boolean {
  const { name = '' } = metadata;
  if (kind === networkPolicyKind) return name === defaultAccessPolicy(cluster) || isOwnTrafficPolicy(cluster, name);
  if (kind !== podDisruptionBudgetKind || name !== cluster) return false;
  // A user's own budget may have the cluster's name and label.
  return controllerOf(metadata) === undefined && appliedHash({ metadata }) !== undefined;
}

function liveSet(cluster: RaftCluster, sets: readonly Stored<StatefulSet>[], set: SetName): LiveSet | null {
  const live = sets.find(({ metadata }) => metadata.name === setName(cluster.metadata.name, set));
  if (live === undefined) return null;
  const claim = live.spec?.volumeClaimTemplates?.[0];
  return {
    replicas: live.spec?.replicas ?? 1,
    start: live.spec?.ordinals?.start ?? 0,
    template: live.spec?.template,
    savedTemplate: readSavedTemplate(live.metadata.annotations)?.template,
    claimSize: claim?.spec?.resources?.requests?.['storage'] ?? cluster.spec.storage.size,
    claimClass: claim?.spec?.storageClassName,
    claimLabels: claim?.metadata?.labels,
    claimOwnerUid: claim?.metadata?.annotations?.[annotations.ownerUid] ?? cluster.metadata.uid,
  };
}

function leaderAddress(
  { metadata: { namespace, name } }: RaftCluster,
  leaderPod: string | null,
  { pods, services }: OperatorCaches,
): LeaderAddress | null {
  const pod = leaderPod === null ? null : pods.get(namespace, leaderPod);
  if (pod?.status?.podIP === undefined) return null;
  // On a dual-stack cluster, pods and Services can have different primary families.
  const family = services.get(namespace, leaderService(name))?.spec?.ipFamilies?.[0];
  const ip = pod.status.podIPs?.find((one) => `IPv${isIP(one.ip)}` === family)?.ip ?? pod.status.podIP;
  return { podName: pod.metadata.name, podUid: pod.metadata.uid, ip, nodeName: pod.spec?.nodeName ?? null };
}
