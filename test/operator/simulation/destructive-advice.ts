/** Recognizes the texts that would lead an administrator to discard writes. */
import { clusterLines } from '../../../kubectl/status/cluster-lines.ts';
import type { RaftCluster } from '../../../operator/api/types.ts';

const DESTRUCTIVE =
  /quorum ?(is |was )?lost|restore a backup|quorumRecovery\.acknowledge|^(Available|Degraded) NoQuorum/i;

export function isDestructiveAdvice(text: string): boolean {
  return DESTRUCTIVE.test(text);
}

/** The plan, the conditions, and the output of `kubectl quorate status`. */
export function describeStatus(cluster: RaftCluster, nowMs: number): readonly string[] {
  const { plan, conditions = [] } = cluster.status;
  return [
    ...(plan === undefined ? [] : [plan.reason, ...plan.blockers]),
    ...conditions.map(({ type, reason, message }) => `${type} ${reason}: ${message}`),
    ...clusterLines(cluster, nowMs),
  ];
}
