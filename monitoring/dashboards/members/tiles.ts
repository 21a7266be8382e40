/** The first line of the members dashboard: the current health of the selected clusters. */
import { CLUSTER_LABELS, MEMBER_LABEL } from '../../labels.ts';
import { query, selectState } from '../panels.ts';
import type { Query, Tile } from '../types.ts';
import { byCluster, CLUSTER, clusterSeries, clusters, nameClusters, respondingClusters, targets } from './queries.ts';
import { leaderTerm, quorum, term, voters, votersUp, votersWithLeader } from './quorum.ts';

const ON_CLUSTER = `on (${CLUSTER_LABELS})`;
const NO_QUORUM = -1;
/** The cluster has a leader and therefore a quorum, but Prometheus scrapes fewer voters than that. */
const UNKNOWN = -0.5;
/** Ranks a cluster that is too small to tolerate a failure between those that tolerate none and one. */
const TOO_SMALL = 0.5;

// A tile has space for one cluster, so it shows the one that is worst by its own measure.
const highest = (expr: string): string => `topk(1, ${expr})`;
const lowest = (expr: string): string => `bottomk(1, ${expr})`;
const setText = (expr: string, text: string): string => `label_replace(${expr}, "text", "${text}", "", "")`;
const valueToLabel = (label: string, expr: string): string =>
  `count_values by (${CLUSTER_LABELS}) ("${label}", ${expr})`;

/** Shows the label `text`, or "None" with the value 0. Without any series, such a tile would be blank. */
function showText(texts: string): Query {
  const all = `${texts} or ${ON_CLUSTER} ${setText(`0 * ${clusters}`, 'None')}`;
  const { legend, expr } = nameClusters(query('{{text}}', all));
  return query(legend, `${lowest(expr)} or on () ${setText('vector(-1)', 'No data')}`);
}

const hasLeader = `sgn(${votersWithLeader} > 0)`;
/** From 1 to 2, so that the tile shows the same cluster as "Voters up" while voters are down. */
const rankedLeader = `sgn(${leaderTerm}) + ${ON_CLUSTER} group_left () (${votersUp} / ${voters} or 0 * ${clusters})`;
const readOnly = clusterSeries('quorate_read_only');
const writes = selectState(CLUSTER_LABELS, [
  { text: 'All down', color: 'red', when: `${clusters} unless ${respondingClusters}` },
  { text: 'No quorum', color: 'red', when: `${respondingClusters} unless ${votersWithLeader} > 0` },
  { text: 'Data differs', color: 'red', when: clusterSeries('quorate_corrupt_members') },
  { text: 'Disk full', color: 'red', when: clusterSeries('quorate_no_space') },
  { text: 'Over quota', color: 'red', when: clusterSeries('quorate_backend_quota_alarm') },
  { text: 'Not ready', color: 'red', when: `${byCluster('max', clusterSeries('quorate_ready'))} == bool 0` },
  {
    text: 'No members',
    color: 'orange',
    when: `present_over_time(${targets}[$__range]) unless ${ON_CLUSTER} ${targets}`,
  },
  { text: 'Read-only', color: 'blue', when: readOnly },
  { text: 'Accepted', color: 'green', when: respondingClusters },
]);
const spareVoters = `clamp_min((${votersWithLeader} > 0) - ${quorum} + ${TOO_SMALL} * (${voters} < bool 3), ${UNKNOWN})`;

export const tiles: readonly Tile[] = [
  {
    kind: 'tile',
    title: 'Writes',
    description:
      'Whether the cluster accepts writes. "Read-only" is a standby. "No members" is a cluster that was deleted, ' +
      'hibernates, or has lost all its pods. Each tile shows the worst of the selected clusters.',
    alerts: ['QuorateNoLeader', 'QuorateCorrupt', 'QuorateNoSpace'],
    query: query(CLUSTER, highest(writes.expr)),
    shows: 'legendAndValue',
    states: writes.states,
  },
  {
    kind: 'tile',
    title: 'Leader',
    description: 'The current leader. "Unknown" means that there is one, but Prometheus cannot scrape it.',
    alerts: ['QuorateNoLeader'],
    query: showText(`label_join(${rankedLeader}, "text", "", "${MEMBER_LABEL}")
      or ${ON_CLUSTER} ${setText(`0.5 * ${hasLeader}`, 'Unknown')}`),
    shows: 'legend',
    thresholds: [
      { from: 0, color: 'red' },
      { from: 0.5, color: 'orange' },
      { from: 1, color: 'green' },
    ],
  },
  {
    kind: 'tile',
    title: 'Voters up',
    description: 'Voters that Prometheus can scrape, and that follow the leader if there is one.',
    alerts: ['QuorateMemberDown'],
    // A leader adds 1, so the tile is never red with a leader, and never green without one.
    query: showText(`label_join((${votersUp} / ${voters} + (${hasLeader} or 0 * ${clusters}))
      * ${ON_CLUSTER} group_left (running) ${valueToLabel('running', votersUp)}
      * ${ON_CLUSTER} group_left (total) ${valueToLabel('total', voters)}, "text", " of ", "running", "total")`),
    shows: 'legend',
    thresholds: [
      { from: 0, color: 'red' },
      { from: 0.51, color: 'orange' },
      { from: 2, color: 'green' },
    ],
  },
  {
    kind: 'tile',
    title: 'Failures tolerated',
    description:
      'How many more voters can fail before writes stop. One or two voters tolerate no failure by design. ' +
      '"Unknown" means that there is a leader, but Prometheus cannot scrape a quorum.',
    alerts: ['QuorateQuorumAtRisk'],
    query: query(CLUSTER, lowest(`${spareVoters} or ${NO_QUORUM} * ${clusters}`)),
    shows: 'legendAndValue',
    states: [
      { value: NO_QUORUM, text: 'Exceeded', color: 'red' },
      { value: UNKNOWN, text: 'Unknown', color: 'orange' },
      { value: TOO_SMALL, text: '0 by design', color: 'blue' },
    ],
    thresholds: [
      { from: 0, color: 'orange' },
      { from: 1, color: 'green' },
    ],
  },
  {
    kind: 'tile',
    title: 'Term',
    description: 'The highest Raft term. It increases with every election.',
    query: query(CLUSTER, highest(term)),
    shows: 'legendAndValue',
    thresholds: [{ from: 0, color: 'blue' }],
  },
  {
    kind: 'tile',
    title: 'Elections in period',
    description:
      'Terms that began in the selected period. A rolling update causes one or two. Failed pre-votes do not count.',
    alerts: ['QuorateLeaderChurn'],
    // Unlike the members' counters, the term survives restarts.
    query: query(CLUSTER, highest(`clamp_min(${term} - min_over_time(${term}[$__range:$__interval]), 0)`)),
    shows: 'legendAndValue',
    thresholds: [{ from: 0, color: 'blue' }],
  },
];
