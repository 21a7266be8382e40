/**
 * Notifies unready members that a quorum serves elsewhere. A member without peers cannot distinguish its own partition
 * from a quorum loss. In the first case, it should move its clients. In the second, the Service has no endpoints, and
 * the clients need their connections for serializable reads.
 */

import type { RaftCluster } from '../api/types.ts';
import type { Pod } from '../kube/kinds.ts';
import type { Members } from '../members/types.ts';
import type { Poll } from './member-poller.ts';

export function announceQuorum(
  membersOf: (cluster: RaftCluster) => Promise<Pick<Members, 'cluster' | 'quorumElsewhere'>>,
): Poll {
  return async (cluster, pods) => {
    const { clusterID, leader } = cluster.status;
    const staying = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const ready = staying.filter(isReady).map(({ metadata }) => metadata.name);
    const unready = staying.filter((pod) => !isReady(pod)).map(({ metadata }) => metadata.name);
    if (cluster.spec.paused || ready.length === 0 || unready.length === 0) return;
    // A pod on a dead node stays ready for a while, and would use up the read's deadline.
    const leaderFirst = ready.toSorted((a, b) => Number(b === leader) - Number(a === leader));
    try {
      const members = await membersOf(cluster);
      // Readiness lags behind a quorum loss, so only a linearizable read through a Service endpoint is evidence.
      if ((await members.cluster(leaderFirst)).cluster_id !== clusterID) return;
      await Promise.allSettled(unready.map((name) => members.quorumElsewhere(name)));
    } catch {
      // Without evidence, the members keep their clients. The reconciliation reports why the read fails.
    }
  };
}

function isReady({ status }: Pod): boolean {
  return status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'True';
}
