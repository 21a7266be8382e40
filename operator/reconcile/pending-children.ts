/** Compares the desired and live child objects of a RaftCluster. */

import { type ChildWrite, childWrites, type OwnedChild } from '../actions/children.ts';
import { annotations, deletionMarker, type SetName, setName } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import type { DesiredState } from '../decide/types.ts';
import type { StatefulSet } from '../kube/kinds.ts';
import type { Cache, KubeObject, Stored } from '../kube/types.ts';
import { ownerUidOf } from '../observe/ownership.ts';
import type { Observed } from '../observe/types.ts';
import { childObjects } from '../resources/child-objects.ts';
import type { ChildObject, LeaderAddress, LiveSet } from '../resources/types.ts';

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
  return writes.filter(({ verb, object }) => object.metadata.name !== marker || verb === 'Create' || verb === 'Delete');
}

function wantedChildren(
  { cluster, hasPodMonitors, hasPrometheusRules, hasGrafanaDashboards, chartBringsAlerts }: Observed,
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
    chartBringsAlerts,
  });
}

/** The RaftCluster's existing objects that are deleted when the spec no longer requires them. */
function ownedChildren({ metadata: { namespace, uid } }: RaftCluster, caches: OperatorCaches): readonly OwnedChild[] {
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
        .filter(({ metadata }) => ownerUidOf(metadata) === uid)
        .map((object) => ({ kind: cache.kind, object })) ?? [],
  );
}

function liveSet(cluster: RaftCluster, sets: readonly Stored<StatefulSet>[], set: SetName): LiveSet | null {
  const live = sets.find(({ metadata }) => metadata.name === setName(cluster.metadata.name, set));
  if (live === undefined) return null;
  const claim = live.spec?.volumeClaimTemplates?.[0];
  return {
    replicas: live.spec?.replicas ?? 1,
    start: live.spec?.ordinals?.start ?? 0,
    claimSize: claim?.spec?.resources?.requests?.['storage'] ?? cluster.spec.storage.size,
    claimOwnerUid: claim?.metadata?.annotations?.[annotations.ownerUid] ?? cluster.metadata.uid,
  };
}

function leaderAddress(
  { metadata: { namespace } }: RaftCluster,
  leaderPod: string | null,
  { pods }: OperatorCaches,
): LeaderAddress | null {
  const pod = leaderPod === null ? null : pods.get(namespace, leaderPod);
  const ip = pod?.status?.podIP;
  if (pod === null || ip === undefined) return null;
  return { podName: pod.metadata.name, podUid: pod.metadata.uid, ip, nodeName: pod.spec?.nodeName ?? null };
}
