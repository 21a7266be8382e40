/** A RaftUser as the controller sees it, and the access that its RaftCluster allows it. */
import type { RaftCluster } from '../api/types.ts';
import type { RaftUserSpec, RaftUserStatus, UserPermission } from '../api/user.ts';
import { userIdOf } from './names.ts';

export type RaftUser = {
  /** Identifies the RaftUser's role and logins in the cluster; see `userIdOf`. */
  readonly id: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation: number;
  readonly spec: RaftUserSpec;
  readonly status: RaftUserStatus;
};

type StoredRaftUser = {
  readonly metadata: {
    readonly namespace?: string;
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly generation?: number;
    readonly deletionTimestamp?: string;
  };
  readonly spec?: RaftUserSpec;
  readonly status?: RaftUserStatus;
};

/** `NAMESPACE/NAME` of the RaftCluster that a RaftUser refers to. */
export function clusterKeyOf({ metadata, spec }: StoredRaftUser): string {
  return `${spec?.clusterNamespace ?? metadata.namespace}/${spec?.clusterName}`;
}

/** Null if the RaftUser is being deleted or refers to another RaftCluster. */
export function readUser(object: StoredRaftUser, clusterKey: string): RaftUser | null {
  const { metadata, spec, status = {} } = object;
  if (spec === undefined || clusterKeyOf(object) !== clusterKey || metadata.deletionTimestamp !== undefined)
    return null;
  const { namespace = '', name, uid, resourceVersion, generation = 1 } = metadata;
  const id = userIdOf({ namespace, name }, spec.clusterNamespace ?? namespace);
  return { id, namespace, name, uid, resourceVersion, generation, spec, status };
}

/** The key prefixes that RaftUsers in this namespace may use; null if the namespace is not allowed. */
export function allowedPrefixes({ metadata, spec }: RaftCluster, namespace: string): readonly string[] | null {
  if (namespace === metadata.namespace) return [''];
  const entry = spec.users?.allowedNamespaces?.find(({ name }) => name === namespace);
  return entry === undefined ? null : (entry.prefixes ?? ['']);
}

/** The requested permissions that the RaftCluster allows. */
export function allowedPermissions(cluster: RaftCluster, { namespace, spec }: RaftUser): readonly UserPermission[] {
  const prefixes = allowedPrefixes(cluster, namespace) ?? [];
  return spec.permissions.filter(({ prefix, key = '' }) => prefixes.some((one) => (prefix ?? key).startsWith(one)));
}
