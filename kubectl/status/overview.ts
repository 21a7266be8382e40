/** The overview table of several RaftClusters: readiness, leader and cause. */
import { type Cell, renderTable } from '../../cli/terminal/table.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import type { OperatorPresence } from '../access/operator-presence.ts';
import { conditionOf } from './cluster-lines.ts';

/** One row of the table. This is also the format of `-o json`. */
type ClusterOverview = {
  readonly namespace: string;
  readonly name: string;
  readonly isReady: boolean;
  readonly voters: string | null;
  readonly leader: string | null;
  readonly version: string | null;
  readonly cause: string;
};

/** @param operator whether an operator manages the namespace, or undefined if this was not checked */
export function clusterOverview(cluster: RaftCluster, operator: OperatorPresence | undefined): ClusterOverview {
  const { namespace, name } = cluster.metadata;
  const { leader = null, currentVersion = null, voters = null } = cluster.status;
  const ready = conditionOf(cluster, 'Ready');
  const isOld = operator?.kind === 'Absent';
  const before = ready?.message ?? 'No operator has reconciled this cluster yet.';
  return {
    namespace,
    name,
    isReady: ready?.status === 'True' && !isOld,
    voters,
    leader,
    version: currentVersion,
    cause: isOld ? `No operator is running: ${operator.why}. Last status: ${before}` : before,
  };
}

export function overviewTable(clusters: readonly ClusterOverview[]): string[] {
  const headers = ['NAMESPACE', 'NAME', 'READY', 'VOTERS', 'LEADER', 'VERSION', 'CAUSE'];
  const rows = clusters.map(({ namespace, name, isReady, voters, leader, version, cause }): Cell[] => [
    namespace,
    name,
    isReady ? 'yes' : 'no',
    voters,
    leader,
    version,
    cause,
  ]);
  return renderTable(headers, rows);
}
