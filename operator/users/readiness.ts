/** Computes the Ready condition of a RaftUser. */
import { isLeaving } from '../api/deletion.ts';
import type { RaftCluster } from '../api/types.ts';
import type { RaftUserStatus, UserReason } from '../api/user.ts';
import { acceptsMethod } from '../api/user-login.ts';
import { allowedPermissions, allowedPrefixes, type RaftUser } from './raft-user.ts';

export type Readiness = { readonly reason: UserReason; readonly message: string };

/** A standby replicates the users of its source, so the operator must not change them. */
export function isStandby({ status }: RaftCluster): boolean {
  if (status.follow !== undefined) return status.follow.state !== 'TakenOver';
  return status.conditions?.some(({ reason }) => reason === 'AwaitingSource') ?? false;
}

/** @param watchedNamespace the only namespace that the operator watches; null if it watches all */
export function clusterMissing(namespace: string, name: string, watchedNamespace: string | null): Readiness {
  const isVisible = watchedNamespace === null || watchedNamespace === namespace;
  const message = isVisible
    ? `RaftCluster ${name} does not exist in namespace ${namespace}.`
    : `The operator watches only namespace ${watchedNamespace}. A RaftCluster in another namespace requires an operator with scope Cluster.`;
  return { reason: 'ClusterMissing', message };
}

/** Why no RaftUser of this cluster can be provisioned now, or null. */
export function clusterBlocker(cluster: RaftCluster): Readiness | null {
  const { metadata, spec, status } = cluster;
  const subject = `RaftCluster ${metadata.name}`;
  if (isLeaving(cluster)) return { reason: 'ClusterMissing', message: `${subject} is being deleted.` };
  if (spec.paused)
    return {
      reason: 'ClusterPaused',
      message: `${subject} is paused. The operator revokes access, but issues no credentials until spec.paused is false.`,
    };
  if (isStandby(cluster))
    return {
      reason: 'ClusterUnavailable',
      message: `${subject} is a standby and has the users of its source until the switchover.`,
    };
  if (status.conditions?.find(({ type }) => type === 'Available')?.status !== 'True')
    return { reason: 'ClusterUnavailable', message: `${subject} is not available. See its status for the reason.` };
  return null;
}

export function namespaceBlocker(cluster: RaftCluster, { namespace }: RaftUser): Readiness | null {
  if (allowedPrefixes(cluster, namespace) !== null) return null;
  const { metadata } = cluster;
  return {
    reason: 'NamespaceNotAllowed',
    message: `RaftCluster ${metadata.namespace}/${metadata.name} does not allow RaftUsers in namespace ${namespace}. Add the namespace to its spec.users.allowedNamespaces.`,
  };
}

/** Why the cluster would reject this RaftUser's authentication method, or null. */
export function authenticationBlocker(cluster: RaftCluster, { spec }: RaftUser): Readiness | null {
  const { name } = cluster.metadata;
  if (acceptsMethod(cluster, spec.authentication)) return null;
  if (spec.authentication === 'Password')
    return {
      reason: 'CertificateRequired',
      message: `RaftCluster ${name} requires client certificates. Replace this RaftUser with one that has authentication Certificate.`,
    };
  return {
    reason: 'CertificateNotTaken',
    message: `RaftCluster ${name} does not accept certificates from the operator. It needs spec.tls.client with mode OperatorManaged and clientCertificates Optional or Required.`,
  };
}

/** Names a requested permission that the RaftCluster does not allow, or returns null. */
export function deniedPermission(cluster: RaftCluster, user: RaftUser): Readiness | null {
  const allowed = allowedPermissions(cluster, user);
  const denied = user.spec.permissions.find((permission) => !allowed.includes(permission));
  if (denied === undefined) return null;
  const keys = denied.prefix === undefined ? `key '${denied.key}'` : `prefix '${denied.prefix}'`;
  return {
    reason: 'PermissionNotAllowed',
    message: `The permission for ${keys} is not granted: it is outside the prefixes that spec.users.allowedNamespaces of RaftCluster ${cluster.metadata.name} allows for namespace ${user.namespace}.`,
  };
}

export function namespaceBlocked({ metadata }: RaftCluster, { namespace }: RaftUser): Readiness {
  return {
    reason: 'NamespaceBlocked',
    message: `The login exists, but NetworkPolicy ${metadata.namespace}/${metadata.name} admits no pod of namespace ${namespace}. Add the namespace to spec.networkPolicy.clientsFrom of RaftCluster ${metadata.name}, and keep the existing entries.`,
  };
}

/** The condition of a RaftUser whose login, permissions and limits are all in place. */
export function provisioned(
  { metadata, spec }: RaftCluster,
  { status: { previousLogin } }: RaftUser,
  secret: string,
  isAuthEnabled: boolean,
  suppliedPassword: string | null,
): Readiness {
  if (!isAuthEnabled && spec.authentication !== 'Disabled')
    return {
      reason: 'AuthenticationPending',
      message: `Permissions are not enforced yet: the operator is enabling authentication. See the status of RaftCluster ${metadata.name}.`,
    };
  const message = isAuthEnabled
    ? `The application logs in with the Secret ${secret}.`
    : `The Secret ${secret} is ready. Permissions are not enforced, because spec.authentication of RaftCluster ${metadata.name} is Disabled.`;
  const previous = previousLogin
    ? ` The previous login stays valid until ${previousLogin.expiresAt ?? 'the next rotation'}.`
    : '';
  return { reason: 'Ready', message: `${message}${previous}${newlineWarning(suppliedPassword)}` };
}

/** A sentence to append to a message, or ''. The newline is kept, because applications may read the same Secret. */
export function newlineWarning(password: string | null): string {
  return password?.endsWith('\n')
    ? ' The password ends with a newline, which clients must send too. If that is a mistake, remove it from your Secret.'
    : '';
}

/** The status fields to patch; null if the status is already current. */
export function statusPatch(
  { status: previous, generation }: RaftUser,
  { reason, message }: Readiness,
  isOnStandby: boolean,
  nowMs: number,
): RaftUserStatus | null {
  const before = previous.conditions?.find(({ type }) => type === 'Ready');
  const status = reason === 'Ready' ? 'True' : 'False';
  const isSame = before?.status === status && before.reason === reason && before.message === message;
  const isMarked = !isOnStandby || previous.awaitsSwitchover === true;
  if (isSame && isMarked && previous.observedGeneration === generation) return null;
  const lastTransitionTime = before?.status === status ? before.lastTransitionTime : new Date(nowMs).toISOString();
  return {
    observedGeneration: generation,
    conditions: [{ type: 'Ready', status, observedGeneration: generation, reason, message, lastTransitionTime }],
    ...(isOnStandby ? { awaitsSwitchover: true } : {}),
  };
}
