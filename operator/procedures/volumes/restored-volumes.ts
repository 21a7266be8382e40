/**
 * Recognizes volumes that were restored from copies. Their cluster may have lost writes, and would reuse the revisions
 * of those writes.
 *
 * A claim with data is a copy unless its annotation or the status has its UID, so either record may be lost. The write
 * that makes a copy an original also records the revision to skip to, and that annotation stays.
 */
import type { ApiStatus } from '../../../client/api/status.ts';
import type { VolumeView } from '../../observe/types.ts';
import type { ClusterView, Instance } from '../../view/cluster-view.ts';

/** Whether a claim has a member's data that was written under another claim. */
export function holdsCopy(view: ClusterView, { volume, status, isMember }: Instance): boolean {
  if (volume === null || status?.cluster_id === undefined) return false;
  // The cluster does not use the data of a removed member.
  if (view.configuration !== null && !isMember) return false;
  // The operator annotates its own claims before their members receive any data.
  return volume.isCopy ?? (volume.incarnation === null && !isImported(view, volume));
}

/**
 * The next `status.originalClaims`. The entry of an absent claim stays, because the caches also miss a claim that has
 * lost its labels.
 */
export function listOriginalClaims({ status, instances }: ClusterView): Readonly<Record<string, string>> {
  const claims = new Map(Object.entries(status.originalClaims ?? {}));
  const revision = Math.max(0, ...instances.map(({ reported }) => reported?.revision ?? 0));
  for (const { name, uid, isCopy, minRevision = 0 } of instances.flatMap(({ volume }) => volume ?? [])) {
    if (isCopy !== false) claims.delete(name);
    // Until the revision is raised, a former copy that loses its annotations must count as a copy again.
    else if (minRevision <= revision) claims.set(name, uid);
  }
  return Object.fromEntries(claims);
}

/** An import continues etcd's revisions. Its claims precede the RaftCluster, or at least the end of its bootstrap. */
function isImported({ cluster, spec, observed }: ClusterView, { createdMs = 0 }: VolumeView): boolean {
  if (spec.bootstrap?.etcd === undefined) return false;
  return observed.origin.kind !== 'Marked' || createdMs <= Date.parse(cluster.metadata.creationTimestamp);
}

/** A standby takes its revisions from its source, and a fenced cluster assigns none. */
export function assignsRevisions({ following, replication }: ApiStatus): boolean {
  return following === undefined && replication?.state !== 'AwaitingSource';
}

/** The revision that the cluster has yet to skip to; null if there is none. */
export function pendingRevision({ instances }: ClusterView): number | null {
  const members = instances.filter(({ isMember }) => isMember);
  const reports = members.flatMap(({ reported }) => (reported?.revision === undefined ? [] : [reported]));
  const wanted = Math.max(0, ...members.map(({ volume }) => volume?.minRevision ?? 0));
  const isPending = reports.some(assignsRevisions) && reports.every(({ revision }) => revision! < wanted);
  return isPending ? wanted : null;
}

export function mayReuseRevisions(view: ClusterView): boolean {
  return pendingRevision(view) !== null || view.instances.some((instance) => holdsCopy(view, instance));
}
