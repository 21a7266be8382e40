/** Several RaftClusters as rows of a table: whether each is ready, who leads, and why it is as it is. */
import { type Cell, renderTable } from '../../cli/table.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import type { OperatorPresence } from '../access/operator-presence.ts';
import { conditionOf } from './cluster-lines.ts';

/** It is also what `-o json` prints. */
type ClusterOverview = {
  readonly namespace: string;
  readonly name: string;
  readonly isReady: boolean;
  readonly voters: string | null;
  readonly leader: string | null;
  readonly version: string | null;
  readonly cause: string;
};

/** @param operator whether one looks after the namespace; undefined when nobody has asked */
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
