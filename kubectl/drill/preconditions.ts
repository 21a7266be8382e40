/**
 * Determines why `kubectl quorate drill` cannot start on a RaftCluster, and what has not yet recovered after a fault.
 * Pure.
 */
import type { RaftCluster } from '../../operator/api/types.ts';
import { conditionOf } from '../status/cluster-lines.ts';

const FEWEST_VOTERS = 3;

/** The blockers that waiting cannot resolve, as messages. Empty if there are none. */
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
 * Why the drill's clients cannot log in; null if they can or do not need to.
 * @param isAuthEnabled whether the leader reports that authentication is enabled; undefined if unknown. This takes
 * precedence over the spec, because `quorate auth enable` enables authentication without changing the spec.
 */
export function loginBlocker(
  { spec }: RaftCluster,
  isAuthEnabled: boolean | undefined,
  userSecret: string | undefined,
): string | null {
  if (userSecret !== undefined || !(isAuthEnabled ?? spec.authentication === 'Enabled')) return null;
  return 'authentication is enabled: pass --user-secret with a Secret that holds the username and password of a user with the root role';
}

/** Why the cluster is not healthy and steady, or null if it is. */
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

/** Whether the operator is only waiting for a maintenance window, which may be days away. */
function waitsForWindow(cluster: RaftCluster): boolean {
  const { action, reason, blockers = [] } = cluster.status.plan ?? {};
  const isClosed = conditionOf(cluster, 'MembersUpToDate')?.reason === 'WaitsForWindow';
  return isClosed && action === 'Wait' && blockers.length === 1 && blockers[0] === reason;
}
