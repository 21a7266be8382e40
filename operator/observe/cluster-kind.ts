/** Parses RaftClusters as returned by the API server. */

import { withRestoreApplied } from '../api/restore.ts';
import { raftClusterSpec } from '../api/spec.ts';
import { apiVersion, group, kind, plural, type RaftCluster, type RaftClusterStatus } from '../api/types.ts';
import type { Kind, KubeObject, ObjectName, Stored } from '../kube/types.ts';

export interface RaftClusterObject extends KubeObject {
  readonly spec?: unknown;
  /** Absent until the first reconciliation writes it. */
  readonly status?: RaftClusterStatus | undefined;
}

export const raftClusterKind: Kind<RaftClusterObject> = { apiVersion, kind, plural, namespaced: true };

/** Whether another operator manages this RaftCluster. */
export function isOfAnother(object: RaftClusterObject | null, operatorName: string): boolean {
  return (object?.status?.operator?.name ?? operatorName) !== operatorName;
}

export const clusterEventSubject = ({ namespace, name, uid }: ObjectName & { readonly uid: string }) => ({
  apiVersion: `${group}/v1`,
  kind,
  metadata: { namespace, name, uid },
});

/** Thrown for a spec that this operator cannot parse, for example one that was stored under an older CRD. */
export class SpecNotUnderstood extends Error {
  constructor(problems: readonly string[]) {
    super(`the spec cannot be parsed: ${problems.join('; ')}`);
    this.name = 'SpecNotUnderstood';
  }
}

/**
 * Parses a RaftCluster and applies all defaults, including those of fields added to the CRD after it was stored.
 *
 * @throws SpecNotUnderstood
 */
export function readCluster(object: Stored<RaftClusterObject>): RaftCluster {
  const spec = raftClusterSpec.safeParse(object.spec ?? {});
  if (!spec.success) {
    throw new SpecNotUnderstood(spec.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`));
  }
  const { name, namespace = '', uid, resourceVersion, generation = 1, creationTimestamp = '' } = object.metadata;
  const { deletionTimestamp, finalizers, labels, annotations } = object.metadata;
  return withRestoreApplied({
    apiVersion,
    kind,
    metadata: {
      name,
      namespace,
      uid,
      resourceVersion,
      generation,
      creationTimestamp,
      ...(deletionTimestamp === undefined ? {} : { deletionTimestamp }),
      ...(finalizers === undefined ? {} : { finalizers }),
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
    },
    spec: spec.data,
    status: object.status ?? {},
  });
}
