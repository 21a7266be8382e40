/** What a RaftUser is told of itself: its condition Ready. Pure. */
import type { RaftCluster } from '../api/types.ts';
import type { RaftUserSpec, RaftUserStatus, UserReason } from '../api/user.ts';

export type Finding = { readonly reason: UserReason; readonly message: string };

/** Why nothing can be done for any user of this RaftCluster at present; null when something can. */
export function hindranceOfAll(cluster: RaftCluster | null, name: string): Finding | null {
  if (cluster === null || cluster.metadata.deletionTimestamp !== undefined)
    return { reason: 'ClusterMissing', message: `There is no RaftCluster ${name} in this namespace.` };
  const { spec, status } = cluster;
  if (spec.paused)
    return {
      reason: 'ClusterPaused',
      message: `The operator changes nothing while spec.paused of the RaftCluster ${name} is true.`,
    };
  if (status.follow?.state === 'Following')
    return {
      reason: 'ClusterUnavailable',
      message: `The RaftCluster ${name} follows another cluster, and has the users of that one until it takes over.`,
    };
  if (status.conditions?.find(({ type }) => type === 'Available')?.status !== 'True')
    return { reason: 'ClusterUnavailable', message: `The RaftCluster ${name} does not serve; its status says why.` };
  return null;
}

/** Why the cluster would not let in a user who shows this; null when it would. Nothing is done for such a user: logins that it has stay. */
export function blockerOf(authentication: RaftUserSpec['authentication'], cluster: RaftCluster): Finding | null {
  const { name } = cluster.metadata;
  const { mode, clientCertificates } = cluster.spec.tls.client;
  if (authentication === 'Password' && clientCertificates === 'Required')
    return {
      reason: 'CertificateRequired',
      message: `Clients of ${name} must show a certificate: create a RaftUser with authentication Certificate in place of this one.`,
    };
  if (authentication === 'Certificate' && (mode !== 'OperatorManaged' || clientCertificates === 'None'))
    return {
      reason: 'CertificateNotTaken',
      message: `Members of ${name} take no certificates of the operator's: that needs spec.tls.client with the mode OperatorManaged, and clientCertificates Optional or Required.`,
    };
  return null;
}

export function readyFinding(cluster: string, secret: string, isAuthEnabled: boolean): Finding {
  const message = isAuthEnabled
    ? `The application logs in with the Secret ${secret}.`
    : `The Secret ${secret} is there. Until spec.authentication of the RaftCluster ${cluster} is Enabled, everybody who reaches it may do everything.`;
  return { reason: 'Ready', message };
}

/** The status with this finding; null when it says so already. */
export function statusWith(
  previous: RaftUserStatus | undefined,
  { reason, message }: Finding,
  generation: number,
  nowMs: number,
): RaftUserStatus | null {
  const before = previous?.conditions?.find(({ type }) => type === 'Ready');
  const status = reason === 'Ready' ? 'True' : 'False';
  const isSaid = before?.status === status && before.reason === reason && before.message === message;
  if (isSaid && previous?.observedGeneration === generation) return null;
  const lastTransitionTime = before?.status === status ? before.lastTransitionTime : new Date(nowMs).toISOString();
  const condition = {
    type: 'Ready',
    status,
    observedGeneration: generation,
    reason,
    message,
    lastTransitionTime,
  } as const;
  return { observedGeneration: generation, conditions: [condition] };
}
