/** Whether a RaftUser's application can log in to its RaftCluster. */
import type { RaftCluster } from './types.ts';
import type { RaftUserSpec, RaftUserStatus, UserReason } from './user.ts';

/** The reasons that a RaftUser has only after its login and its Secret were created. */
const reasonsWithLogin: ReadonlySet<string | undefined> = new Set<UserReason>([
  'Ready',
  'AuthenticationPending',
  'NamespaceBlocked',
  'PermissionNotAllowed',
  'LimitNotSet',
]);

export function acceptsMethod({ spec }: RaftCluster, method: RaftUserSpec['authentication']): boolean {
  const { mode, clientCertificates } = spec.tls.client;
  return method === 'Certificate'
    ? mode === 'OperatorManaged' && clientCertificates !== 'None'
    : clientCertificates !== 'Required';
}

/** Also checks the method, because the status may be older than the RaftCluster's TLS settings. */
export function hasLogin(cluster: RaftCluster, spec: RaftUserSpec, status: RaftUserStatus = {}): boolean {
  const reason = status.conditions?.find(({ type }) => type === 'Ready')?.reason;
  return reasonsWithLogin.has(reason) && acceptsMethod(cluster, spec.authentication);
}
