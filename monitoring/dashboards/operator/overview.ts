/** The first screen of the operator dashboard: the state of every cluster, and how it has changed. */
import { eventGraph, graph, query, selectState, sparseGraph } from '../panels.ts';
import type { Panel, Table, Tile } from '../types.ts';
import { backupAge, CLUSTERS, countEvents } from './queries.ts';

const OPERATIONS = 'Forming|ScalingOut|ScalingIn|RollingOut|Replacing|Recovering|Stopping|Deleting';
/** Grafana would replace an empty legend with a generated name. */
const NO_OPERATOR = 'label_replace(vector(0), "namespace", "No operator", "", "")';
const MEMBERS_URL =
  `/d/quorate-members?var-namespace=\${__data.fields.Namespace}&var-cluster=\${__data.fields.Cluster}` +
  `&\${datasource:queryparam}&\${__url_time_range}`;

/** Only the elected operator exports conditions. `max` removes duplicates during a leader change. */
const condition = (type: string, status: string, ...matchers: readonly string[]): string =>
  `max by (namespace, name, reason) (quorate_operator_cluster_condition{${[CLUSTERS, `type="${type}"`, `status=~"${status}"`, ...matchers].join(',')}})`;
const voters = (state: 'ready' | 'desired'): string =>
  `max by (namespace, name) (quorate_operator_cluster_voters{${CLUSTERS},state="${state}"})`;
/** Gives all columns the same labels, by which the table joins them. */
const addReason = (expr: string): string =>
  `(${expr}) * on (namespace, name) group_right () ${condition('Ready', '.+')}`;

const leaders = 'sum by (namespace) (quorate_operator_leader)';
const unavailable = condition('Available', 'False', 'reason!="Hibernating"');
const inconsistent = condition('DataConsistent', 'False');
const degraded = condition('Degraded', 'True');
const notBackedUp = condition('BackedUp', 'False');
const blockingDrain = condition('DrainBlocked', 'True');
const changing = condition('Ready', 'False', `reason=~"${OPERATIONS}"`);
const state = selectState('namespace, name', [
  { text: 'Unavailable', color: 'red', when: unavailable },
  { text: 'Data differs', color: 'red', when: inconsistent },
  { text: 'Disk full', color: 'red', when: condition('StorageReady', 'False', 'reason="NoSpace"') },
  { text: 'Stalled', color: 'orange', when: condition('Stalled', 'True') },
  { text: 'Degraded', color: 'orange', when: degraded },
  {
    text: 'Not ready',
    color: 'orange',
    when: condition('Ready', 'False|Unknown', `reason!~"${OPERATIONS}|Hibernating"`),
  },
  { text: 'Backups failing', color: 'orange', when: notBackedUp },
  { text: 'Blocking a drain', color: 'orange', when: blockingDrain },
  { text: 'Paused', color: 'blue', when: condition('Paused', 'True') },
  { text: 'Changing', color: 'blue', when: changing },
  { text: 'Hibernating', color: 'blue', when: condition('Ready', 'False', 'reason="Hibernating"') },
  { text: 'Healthy', color: 'green', when: condition('Ready', 'True') },
]);

const fleet: Table = {
  kind: 'table',
  title: 'Clusters',
  description:
    'The selected RaftClusters, worst first. The reason is that of the Ready condition. Click a name to see its members.',
  alerts: ['QuorateClusterIdConflict', 'QuorateStorageNotReady', 'QuorateClusterPaused'],
  sortBy: 'State',
  columns: [
    { title: 'Namespace', label: 'namespace' },
    { title: 'Cluster', label: 'name', link: { title: 'Open the members dashboard', url: MEMBERS_URL } },
    { title: 'State', expr: addReason(state.expr), states: state.states },
    { title: 'Reason', label: 'reason' },
    { title: 'Ready voters', expr: addReason(voters('ready')) },
    { title: 'Desired voters', expr: addReason(voters('desired')) },
    { title: 'Age of last backup', expr: addReason(backupAge), unit: 's' },
  ],
};

function countClusters(title: string, description: string, expr: string, color: 'red' | 'orange', alert: string): Tile {
  return {
    kind: 'tile',
    title,
    description,
    alerts: [alert],
    // Without an elected operator, the count is unknown rather than 0.
    query: query('', `count(${expr}) or 0 * count(quorate_operator_leader == 1)`),
    thresholds: [
      { from: 0, color: 'green' },
      { from: 1, color },
    ],
  };
}

export const overview: readonly (readonly Panel[])[] = [
  [fleet],
  [
    countClusters(
      'Unavailable',
      'Clusters without a quorum, excluding those with `replicas: 0`.',
      unavailable,
      'red',
      'QuorateClusterUnavailable',
    ),
    countClusters(
      'Data differs',
      'Clusters whose members have different data (CORRUPT alarm). Writes are rejected.',
      inconsistent,
      'red',
      'QuorateDataDiffers',
    ),
    countClusters(
      'Degraded',
      'Clusters whose Degraded condition is True.',
      degraded,
      'orange',
      'QuorateClusterDegraded',
    ),
    countClusters(
      'No progress',
      'Clusters that have exceeded their progress deadline.',
      condition('Progressing', 'False'),
      'orange',
      'QuorateProgressStalled',
    ),
    countClusters(
      'Blocking a drain',
      'Clusters that block a node drain.',
      blockingDrain,
      'orange',
      'QuorateDrainBlocked',
    ),
    countClusters(
      'Backups failing',
      'Clusters with no backup for two schedule periods, or whose latest backup failed.',
      notBackedUp,
      'orange',
      'QuorateBackupOverdue',
    ),
    countClusters(
      'Log not archived',
      'Clusters with `spec.backup.continuous` whose latest writes are not covered by point-in-time recovery.',
      `max by (namespace, name) (quorate_operator_log_archived{${CLUSTERS}}) == 0`,
      'orange',
      'QuorateLogNotArchived',
    ),
    {
      kind: 'tile',
      title: 'Operator leaders',
      description:
        'Should be 1 for each installation, except for a few seconds during a failover. Shows the worst installation.',
      alerts: ['QuorateOperatorDown', 'QuorateOperatorNoLeader'],
      query: query(
        '{{namespace}}',
        `bottomk(1, ${leaders} != 1) or on () bottomk(1, ${leaders}) or on () ${NO_OPERATOR}`,
      ),
      shows: 'legendAndValue',
      thresholds: [
        { from: 0, color: 'red' },
        { from: 1, color: 'green' },
        { from: 2, color: 'red' },
      ],
    },
  ],
  [
    {
      ...graph(
        'Voters',
        'none',
        'Scaling changes the desired voters. Each restart or replacement is a dip in the ready voters.',
        query('{{namespace}}/{{name}} desired', voters('desired')),
        query('{{namespace}}/{{name}} ready', voters('ready')),
      ),
      isDiscrete: true,
    },
    {
      ...sparseGraph(
        'Scaling, replacements, rollouts and outages',
        'none',
        'When each cluster was changing or unavailable.',
        query('{{namespace}}/{{name}} {{reason}}', changing),
        {
          ...query(
            '{{namespace}}/{{name}} unavailable',
            `max by (namespace, name) (${unavailable} or 0 * ${condition('Ready', '.+')})`,
          ),
          color: 'red',
        },
      ),
      alerts: ['QuorateRolloutStuck'],
      isDiscrete: true,
      max: 1,
    },
    eventGraph(
      'Member changes in all clusters',
      'none',
      'Actions per five minutes, including those of operations that fit between two scrapes. A replacement is a RemoveMember and a Promote.',
      query(
        '{{kind}}',
        countEvents(
          'kind',
          'quorate_operator_acts_total{kind=~"Promote|RemoveMember|EvictPod|DeletePod",outcome="Done"}',
        ),
      ),
    ),
  ],
];
