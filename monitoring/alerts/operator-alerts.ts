/** Alerts based on the operator's metrics, about the operator itself and its clusters. */

import { condition } from './conditions.ts';
import { series } from './series.ts';
import type { Alert } from './types.ts';

export const operatorAlerts: readonly Alert[] = [
  {
    name: 'QuorateOperatorDown',
    runbook: 'operator',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `absent(${series('quorate_operator_leader', labels)})`,
    summary: 'No Quorate operator is running',
    description:
      'Clusters keep serving, but no members are replaced, scaled or updated, and no certificates are renewed, ' +
      'until an operator runs.',
  },
  {
    name: 'QuorateOperatorNoLeader',
    runbook: 'operator',
    severity: 'warning',
    for: '5m',
    expr: (labels) => `sum by (namespace) (${series('quorate_operator_leader', labels)}) == 0`,
    summary: 'No Quorate operator replica is the leader',
    description:
      'No replica holds the leader election Lease, so no members are replaced, scaled or updated, and no ' +
      'certificates are renewed.',
  },
  {
    name: 'QuorateReconcileFailing',
    runbook: 'operator',
    severity: 'warning',
    for: '15m',
    expr: (labels) =>
      `sum by (error) (increase(${series('quorate_operator_reconcile_errors_total', labels)}[15m])) > 5`,
    summary: 'Reconciliations are failing, or their writes are rejected: {{ $labels.error }}',
    description: 'The operator retries with backoff. Its log shows the cluster, the object and the error.',
  },
  {
    name: 'QuorateOperatorQueueStuck',
    runbook: 'operator',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `max(${series('quorate_operator_queue_oldest_seconds', labels)}) > 300`,
    summary: 'A cluster has waited {{ $value | humanizeDuration }} to be reconciled',
    description:
      'The operator cannot keep up with its work queue. It lacks resources, or the API server is throttling it.',
  },
  {
    name: 'QuorateClusterUnavailable',
    runbook: 'availability',
    severity: 'critical',
    for: '2m',
    expr: (labels) => `${condition('Available', 'False', labels, ['Hibernating'])} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} is unavailable',
    description:
      'The operator cannot find a quorum of voters, so writes and linearizable reads fail. The Available ' +
      'condition lists the missing members.',
  },
  {
    name: 'QuorateClusterIdConflict',
    runbook: 'data-integrity',
    severity: 'critical',
    for: '1m',
    expr: (labels) => `${condition('ClusterIDConsistent', 'False', labels)} == 1`,
    summary: 'Volumes of {{ $labels.namespace }}/{{ $labels.name }} belong to different clusters',
    description:
      'Members or volumes hold data of more than one cluster ID. The operator has stopped changing the cluster, ' +
      'because any action could destroy data.',
  },
  {
    name: 'QuorateDataDiffers',
    runbook: 'data-integrity',
    severity: 'critical',
    for: '1m',
    expr: (labels) => `${condition('DataConsistent', 'False', labels)} == 1`,
    summary:
      'The data of the members of {{ $labels.namespace }}/{{ $labels.name }} differs and needs manual intervention',
    description:
      'A consistency check found different key hashes (CORRUPT alarm), and writes are rejected. The operator ' +
      'keeps the corruption from spreading and deletes nothing. The DataConsistent condition shows which members ' +
      'differ and what to do.',
  },
  {
    name: 'QuorateClusterDegraded',
    runbook: 'availability',
    severity: 'warning',
    for: '30m',
    expr: (labels) => `${condition('Degraded', 'True', labels)} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} has been degraded for 30 minutes',
    description:
      'The cluster has a problem, such as a failed member, that the operator has not repaired in that time. The ' +
      'Degraded condition shows the cause.',
  },
  {
    name: 'QuorateProgressStalled',
    runbook: 'operator',
    severity: 'warning',
    for: '1m',
    expr: (labels) => `${condition('Progressing', 'False', labels)} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} is making no progress',
    description:
      'A change has exceeded spec.progressDeadlineSeconds. status.plan shows the next action and its blockers.',
  },
  {
    name: 'QuorateRolloutStuck',
    runbook: 'operator',
    severity: 'warning',
    for: '1h',
    expr: (labels) => `${condition('MembersUpToDate', 'False', labels, ['WaitsForTurn', 'WaitsForWindow'])} == 1`,
    summary: 'Members of {{ $labels.namespace }}/{{ $labels.name }} have been outdated for an hour',
    description:
      'A new image or setting has not reached all members. If one member fails to start with it, the rollout ' +
      'stops and the other members keep serving.',
  },
  {
    name: 'QuorateDrainBlocked',
    runbook: 'availability',
    severity: 'warning',
    for: '30m',
    expr: (labels) => `${condition('DrainBlocked', 'True', labels)} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} has blocked a node drain for 30 minutes',
    description:
      'Evicting the pod would break quorum. The DrainBlocked condition shows the pod, the node, and the members ' +
      'that are not ready.',
  },
  {
    name: 'QuorateDisruptionBudgetMissing',
    runbook: 'operator',
    severity: 'warning',
    for: '15m',
    expr: (labels) => `${condition('DisruptionBudget', 'False', labels, ['Hibernating', 'TooFewVoters'])} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} has no PodDisruptionBudget',
    description:
      'Draining several nodes at once can break quorum. The DisruptionBudget condition shows why there is no budget.',
  },
  {
    name: 'QuorateVotersShareNode',
    runbook: 'operator',
    severity: 'warning',
    // Outlasts a drain, and the rebalancing that follows it.
    for: '1h',
    expr: (labels) =>
      `${condition('SurvivesNodeLoss', 'False', labels, ['Hibernating', 'TooFewVoters', 'TooFewNodes'])} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} would lose quorum with a single node',
    description:
      'Too many voters run on one node, although there are enough nodes to separate them. The SurvivesNodeLoss ' +
      'condition shows the node and the voters.',
  },
  {
    name: 'QuorateStorageNotReady',
    runbook: 'disk-space',
    severity: 'warning',
    for: '15m',
    expr: (labels) => `${condition('StorageReady', 'False', labels)} == 1`,
    summary: 'Volumes of {{ $labels.namespace }}/{{ $labels.name }} are not ready',
    description: 'A volume is not bound, cannot be expanded, or is full. The StorageReady condition shows which one.',
  },
  {
    name: 'QuorateBackupOverdue',
    runbook: 'backups',
    severity: 'warning',
    for: '5m',
    // Ignore BackupFailed, because the next scheduled backup may succeed. Ignore LogNotArchived, which has its own alert.
    expr: (labels) => `${condition('BackedUp', 'False', labels, ['BackupFailed', 'LogNotArchived'])} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} has had no verified backup for two schedule periods',
    description:
      'If the cluster were lost now, you could restore only the last verified backup. The BackedUp condition ' +
      'shows its time and the cause.',
  },
  /** Archiving of the Raft log has stopped. Members truncate their logs, so a long outage leaves a gap in the archive. */
  {
    name: 'QuorateLogNotArchived',
    runbook: 'backups',
    severity: 'warning',
    for: '10m',
    expr: (labels) => `max by (namespace, name) (${series('quorate_operator_log_archived', labels)}) == 0`,
    summary: 'The log of {{ $labels.namespace }}/{{ $labels.name }} has not been archived for ten minutes',
    description:
      'Point-in-time recovery (spec.backup.continuous) does not cover writes since archiving stopped. Archiving ' +
      'resumes without a gap if the members still retain that part of the log. The BackedUp condition shows the ' +
      'cause.',
  },
  {
    name: 'QuorateClusterPaused',
    runbook: 'operator',
    severity: 'info',
    for: '1d',
    expr: (labels) => `${condition('Paused', 'True', labels)} == 1`,
    summary: '{{ $labels.namespace }}/{{ $labels.name }} has been paused for a day',
    description:
      'While spec.paused is true, the operator does not replace, scale or update members, and does not renew ' +
      'certificates, which can expire.',
  },
];
