/** A restore stops client writes with the fence of a switchover, in favor of a cluster ID that is reserved for it. */
import type { ApiStatus } from '../../../client/api/status.ts';
import { type ConfiguredView, reportOfLeader } from '../../view/cluster-view.ts';
import { action, type Outcome, type Rule, skip } from '../rule.ts';

const RESTORED_CLUSTER = '0000000000000001';

export function isFencedForRestore({ following, replication }: ApiStatus): boolean {
  return following === RESTORED_CLUSTER && replication?.state === 'Fenced';
}

/** @param attempt must grow from one restore to the next, so that the members reject a delayed request */
export function raiseFence({ cluster, configuration }: ConfiguredView, attempt: number): Outcome {
  // Replication knows a cluster by the ID that its etcd API shows.
  const id = configuration.etcd_cluster_id ?? configuration.cluster_id;
  return action(
    { kind: 'SetFence', change: { kind: 'Fence', cluster: id, successor: RESTORED_CLUSTER, attempt } },
    cluster.metadata.name,
    'the last backup before the restore must have every acknowledged write',
  );
}

/**
 * Resumes writes. This rule does not run while a restore needs the fence, and it reads only the members, so it also
 * covers a delayed request and a lost status.
 */
export const liftFence: Rule<ConfiguredView> = ({ cluster, leader }) => {
  const report = reportOfLeader(leader);
  if (report === null || !isFencedForRestore(report)) return skip;
  const attempt = report.replication?.attempt ?? 0;
  return action(
    { kind: 'SetFence', change: { kind: 'Unfence', successor: RESTORED_CLUSTER, attempt } },
    cluster.metadata.name,
    'the restore has failed or was withdrawn',
  );
};
