/** Says why a drill may not begin on a RaftCluster, and what is not healed yet after a fault. Pure. */
import type { RaftCluster } from '../../operator/api/types.ts';
import { conditionOf } from '../status/cluster-lines.ts';

const FEWEST_VOTERS = 3;

/** What no wait mends: sentences, none where nothing is in the way. */
export function permanentBlockers({ spec }: RaftCluster): readonly string[] {
  const { replicas, paused } = spec;
  return [
    ...(replicas < FEWEST_VOTERS
      ? [`a fault would cause an outage: a drill requires ${FEWEST_VOTERS} voters, and the cluster has ${replicas}`]
      : []),
    ...(paused ? ['the cluster is paused, so the operator would not repair a fault'] : []),
  ];
}

/**
 * Why the drill's clients could not log in; null if they can, or need not.
 *
 * @param isAuthEnabled as the leader reports it, since `quorate auth enable` bypasses the spec; undefined if unknown
 */
export function loginBlocker(
  { spec }: RaftCluster,
  isAuthEnabled: boolean | undefined,
  userSecret: string | undefined,
): string | null {
  if (userSecret !== undefined || !(isAuthEnabled ?? spec.authentication === 'Enabled')) return null;
  return 'authentication is enabled: pass --user-secret with a Secret that holds the username and password of a user with the root role';
}

/** What keeps it from being whole and at rest; null when it is. */
export function whyNotSteady(cluster: RaftCluster): string | null {
  const { status, metadata } = cluster;
  if ((status.observedGeneration ?? 0) < metadata.generation)
    return 'the operator has not observed the latest spec change yet';
  const ready = conditionOf(cluster, 'Ready');
  if (ready?.status !== 'True')
    return ready === null ? 'no operator has reconciled the cluster yet' : `not ready: ${ready.message}`;
  const { plan } = status;
  if (plan === undefined || plan.action === 'Steady' || waitsForWindow(cluster)) return null;
  return `the operator is busy: ${plan.reason}`;
}

/** Whether nothing but a maintenance window is waited for, which may be days away. */
function waitsForWindow(cluster: RaftCluster): boolean {
  const { action, reason, blockers = [] } = cluster.status.plan ?? {};
  const isClosed = conditionOf(cluster, 'MembersUpToDate')?.reason === 'WaitsForWindow';
  return isClosed && action === 'Wait' && blockers.length === 1 && blockers[0] === reason;
}
