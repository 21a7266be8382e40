/** Writes the status of a RaftCluster if it has changed. */
import type { RaftCluster, RaftClusterStatus } from '../api/types.ts';
import type { KubeApi } from '../kube/types.ts';
import { raftClusterKind } from '../observe/cluster-kind.ts';
import { type Fields, isFields } from './fields.ts';
import type { LeaseDeadline } from './lease-deadline.ts';
import { mergePatch } from './merge-patch.ts';

/**
 * @returns the cluster with the new status; null if no write was needed
 * @throws KubeError; `Conflict` if the RaftCluster changed since it was read
 */
export async function writeStatus(
  cluster: RaftCluster,
  status: RaftClusterStatus,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<RaftCluster | null> {
  if (!differs(cluster.status, status)) return null;
  const { namespace, name, uid, resourceVersion } = cluster.metadata;
  const patch = { status: mergePatch(cluster.status, status) };
  const options = { subresource: 'status', uid, resourceVersion, ...deadline.options } as const;
  const written = await api.patch(raftClusterKind, { namespace, name }, patch, options);
  return {
    ...cluster,
    metadata: { ...cluster.metadata, resourceVersion: written.metadata.resourceVersion },
    status: written.status ?? {},
  };
}

/**
 * Whether the status needs a write. Timestamps are ignored: otherwise every reconciliation would write the status and
 * trigger the next one.
 */
export function differs(before: RaftClusterStatus, after: RaftClusterStatus): boolean {
  return Object.keys(mergePatch(timeless(before), timeless(after))).length > 0;
}

function timeless(status: RaftClusterStatus): RaftClusterStatus {
  return {
    ...status,
    ...(status.conditions === undefined
      ? {}
      : { conditions: status.conditions.map((condition) => ({ ...condition, lastTransitionTime: '' })) }),
    ...(status.plan === undefined ? {} : { plan: { ...status.plan, since: '' } }),
  };
}

/** The fields that were written but not stored. The API server silently prunes fields that are missing from the CRD. */
export function fieldsNotKept(written: Fields, kept: Fields, path = 'status'): readonly string[] {
  return Object.entries(written).flatMap(([key, value]) => {
    const found = kept[key];
    if (value !== undefined && found === undefined) return [`${path}.${key}`];
    return isFields(value) && isFields(found) ? fieldsNotKept(value, found, `${path}.${key}`) : [];
  });
}
