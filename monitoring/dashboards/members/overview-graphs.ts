/** The graphs on the first screen of the members dashboard. */
import { FAST_CALLS, SERVER_ERRORS } from '../../alerts/grpc.ts';
import { CLUSTER_LABELS, MEMBER_LABELS } from '../../labels.ts';
import { graph, query } from '../panels.ts';
import type { Graph } from '../types.ts';
import { byCluster, clusterSeries, commitRate, MEMBER, rate, respondingClusters, series, targets } from './queries.ts';
import { leaderTerm, quorum, term, voters, votersUp, votersWithLeader } from './quorum.ts';

const commitBuckets = `sum by (${CLUSTER_LABELS}, le) (rate(${clusterSeries('quorate_quorum_seconds_bucket')}[$__rate_interval]))`;
const lag = clusterSeries('quorate_peer_entries_behind');
const lagByName = `${lag} * ignoring (name) group_left (name) ${clusterSeries('quorate_peer_info')}`;
const httpErrors = rate('quorate_http_requests_total', 'code=~"5.."', 'route!~"/livez|/readyz|/metrics"');
const grpcErrors = rate('quorate_grpc_requests_total', FAST_CALLS, SERVER_ERRORS);
const ratio = (part: string, whole: string): string => `max by (${MEMBER_LABELS}) (${series(part)} / ${series(whole)})`;

export const overviewGraphs: readonly (readonly Graph[])[] = [
  [
    graph(
      'Commits per second',
      'short',
      'Log entries that the cluster commits.',
      // A member that catches up advances faster than the cluster, so prefer the leader.
      query(
        'commits',
        `${byCluster('max', `(${commitRate}) and on (${MEMBER_LABELS}) ${leaderTerm}`)} or ${byCluster('max', commitRate)}`,
      ),
    ),
    {
      ...graph(
        'Commit latency',
        's',
        'Time from the append on the leader until a quorum has the entry on disk.',
        query('p50', `histogram_quantile(0.5, ${commitBuckets})`),
        query('p99', `histogram_quantile(0.99, ${commitBuckets})`),
      ),
      alerts: ['QuorateCommitSlow'],
    },
    {
      ...graph(
        'Terms and elections',
        'none',
        'The term, and its leader. Each step is an election.',
        query(`${MEMBER} leads`, leaderTerm),
        { ...query('no leader', `${term} * (${votersWithLeader} == bool 0)`), color: 'red' },
      ),
      alerts: ['QuorateLeaderChurn'],
      hidesZeros: true,
      isDiscrete: true,
    },
    {
      ...graph(
        'Voters',
        'none',
        'Writes stop when fewer voters are up than the quorum requires. A red line at 0 names a member that Prometheus cannot scrape.',
        { ...query('total', voters), color: 'gray' },
        { ...query('quorum', quorum), color: 'orange' },
        { ...query('up', votersUp), color: 'blue' },
        { ...query(`${MEMBER} down`, `max by (${MEMBER_LABELS}) (${targets}) == 0`), color: 'red' },
      ),
      alerts: ['QuorateQuorumAtRisk'],
      isDiscrete: true,
    },
  ],
  [
    {
      ...graph(
        'Follower lag, in entries',
        'short',
        'Log entries that each follower is missing, as reported by the leader. For a follower that has been unreachable since the election, only the entries since then count.',
        query('{{name}}', `max by (${CLUSTER_LABELS}, name) (${lagByName})`),
      ),
      alerts: ['QuorateFollowerLagging'],
    },
    {
      ...graph(
        'Errors per second',
        'short',
        'Requests to either API that fail with a server error or time out. Requests that reach no member, as when no pod is ready, are not counted.',
        {
          ...query(
            'failed requests',
            `${byCluster('sum', `${httpErrors} or ${grpcErrors}`)} or 0 * ${respondingClusters}`,
          ),
          color: 'red',
        },
      ),
      alerts: ['QuorateRequestsFailing', 'QuorateGrpcRequestsFailing'],
    },
    {
      ...graph(
        'Disk used',
        'percentunit',
        'Fraction of the file system in use. Writes are rejected below the configured minimum free space.',
        query(MEMBER, `1 - ${ratio('quorate_disk_free_bytes', 'quorate_disk_size_bytes')}`),
      ),
      alerts: ['QuorateVolumeFillingUp', 'QuorateNoSpace'],
      max: 1,
    },
    {
      ...graph(
        'Memory used',
        'percentunit',
        'Resident memory as a fraction of the memory limit.',
        query(MEMBER, ratio('process_resident_memory_bytes', 'quorate_memory_limit_bytes')),
      ),
      max: 1,
    },
  ],
];
