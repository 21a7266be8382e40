/**
 * Decides on the backups of one RaftCluster. A run is one RaftBackup and its Job. This module decides which run is due,
 * which run starts next, which status to report and which objects to delete. Pure. It is separate from `decide`, so
 * backups and member maintenance never block each other.
 *
 * Object names are deterministic, so repeating a step or basing it on a stale cache is harmless.
 */

import type { KnownBackups, RaftBackupStatus } from '../api/backup.ts';
import { type BackupScope, currentBackups, stampOf } from '../api/backup-scope.ts';
import { nextTime } from '../api/schedule.ts';
import { findStateRefusal, isSuspended } from '../api/state.ts';
import type { BackupStatus, RaftCluster } from '../api/types.ts';
import type { BackupRun } from '../observe/types.ts';
import type { ActionEvent } from '../plan/actions.ts';
import { awaitedLastBackup, missingRestoreRun, type NewRun } from './restore-backups.ts';
import { isOnDemand, knownBackups, notingRemovals } from './retention.ts';
import { type EvaluatedRun, isOver, nextStatus, oldestFirst } from './run-status.ts';
import { summaryOf } from './summary.ts';

export type BackupStep =
  /** Creates a RaftBackup. */
  | ({ readonly kind: 'Schedule' } & NewRun)
  /** Stamps a run, and creates its Job. */
  | { readonly kind: 'Start'; readonly run: BackupRun; readonly stamp: string; readonly known: KnownBackups }
  | BackupEvent
  /** Copies the status of a finished run to an annotation, which survives a restore of the object. */
  | { readonly kind: 'RecordResult'; readonly run: BackupRun }
  /** Deletes the Job of a finished run if the Job never started, is obsolete, or has a sidecar that still runs. */
  | { readonly kind: 'GiveUp'; readonly run: BackupRun }
  /** Deletes the RaftBackup of a finished run. The stored backup is not affected. */
  | { readonly kind: 'Forget'; readonly run: BackupRun };

/** Updates the status of a run. */
export type BackupEvent = {
  readonly kind: 'UpdateStatus';
  readonly run: BackupRun;
  readonly status: RaftBackupStatus;
  readonly event: ActionEvent | null;
};

export type BackupPlan = {
  readonly steps: readonly BackupStep[];
  /** The RaftCluster's new `status.backup`; undefined for none. */
  readonly summary: BackupStatus | undefined;
  readonly againAfterMs: number;
};

/**
 * The interval for polling a running Job and for retrying a refused Job. Polling is needed because only Kubernetes
 * events, which the operator does not watch, show why a pod is waiting.
 */
export const RUNNING_MS = 10_000;
/** The maximum requeue delay. It is limited because the wall clock may be adjusted during a long wait. */
const LONGEST_WAIT_MS = 60_000;

/** @param runs the runs that refer to this RaftCluster */
export function decideBackups(cluster: RaftCluster, runs: readonly BackupRun[], nowMs: number): BackupPlan {
  const blocker = blockerOf(cluster);
  const before = currentBackups(cluster);
  const { scope } = before;
  const stamp = stampOf(scope);
  const lastBackup = awaitedLastBackup(cluster);
  const updated = evaluate(runs, (run) => whyObsolete(run, cluster, stamp), blocker, nowMs);
  const counts = (run: BackupRun): boolean => isCurrent(run, scope);
  const open = updated.filter(({ next }) => !isOver(next)).sort((a, b) => a.createdMs - b.createdMs);
  const isBusy = open.some(({ job }) => job !== null);
  // Any other backup could change the latest state, or prune the one that is being restored.
  const startable = blocker === null ? open : open.filter(({ name }) => name === lastBackup);
  const next = isBusy ? undefined : startable.find((run) => mayStart(run, nowMs));
  const dueMs = blocker === null ? dueTimeMs(cluster, runs.filter(counts), nowMs) : null;
  const isDue = dueMs !== null && dueMs <= nowMs && open.every((run) => run.dueMs === null);
  const forRestore = blocker === null || lastBackup !== null ? missingRestoreRun(cluster, runs) : null;
  const newRun = forRestore ?? (isDue ? scheduledRun(cluster, dueMs, runs, scope) : null);
  const steps: BackupStep[] = [
    ...updated.flatMap((run): BackupStep[] => [
      ...(run === next ? [] : statusSteps(run)),
      ...(isOver(run.next) && run.job?.isActive ? [{ kind: 'GiveUp' as const, run }] : []),
    ]),
    ...(next === undefined ? [] : [{ kind: 'Start' as const, run: next, stamp, known: knownBackups(updated, next) }]),
    ...(newRun === null ? [] : [{ kind: 'Schedule' as const, ...newRun }]),
    ...expiredRuns(updated, cluster).map((run) => ({ kind: 'Forget' as const, run })),
  ];
  // A restore reports on its own last backup, which also fails if the user withdraws the request.
  const summarized = updated.filter((run) => counts(run) && (!run.isLast || run.next.id !== undefined));
  return {
    steps,
    summary: cluster.spec.backup === undefined ? undefined : summaryOf(summarized, before, nowMs),
    againAfterMs: open.some(({ job, refused }) => job !== null || refused !== null)
      ? RUNNING_MS
      : Math.min(Math.max((dueMs ?? nowMs + LONGEST_WAIT_MS) - nowMs, 1000), LONGEST_WAIT_MS),
  };
}

/** Whether a run counts for the schedule and the summary. */
function isCurrent({ stamp, status, result, job, isRestored }: BackupRun, scope: BackupScope): boolean {
  // Restored runs say nothing about the present: their backups may have been pruned, and the data rolled back.
  if (isRestored) return false;
  if (stamp !== null) return stamp === stampOf(scope);
  const isQueued = job === null && !isOver(result ?? status);
  return isQueued || scope.changes === 0;
}

/** Why an unfinished run must make way for the next one; null if it may continue. */
function whyObsolete(run: BackupRun, cluster: RaftCluster, stamp: string): string | null {
  if (run.isLast && run.name !== awaitedLastBackup(cluster)) return 'the restore no longer waits for this backup';
  // A RaftCluster that has lost its status can regain the run's scope, in which a failure would count.
  const isOutdated = run.stamp !== null && run.stamp !== stamp && cluster.status.clusterID !== undefined;
  return isOutdated ? 'the destination or the cluster ID changed before the backup finished' : null;
}

function evaluate(
  runs: readonly BackupRun[],
  obsolescenceOf: (run: BackupRun) => string | null,
  blocker: string | null,
  nowMs: number,
): readonly EvaluatedRun[] {
  const lastDueMs = Math.max(...runs.flatMap(({ dueMs }) => (dueMs !== null && dueMs <= nowMs ? [dueMs] : [])));
  const evaluated = runs
    .filter(({ isTerminating }) => !isTerminating)
    .map((run) => {
      // A run is scheduled only after the previous one has finished. An unfinished earlier run has lost its status.
      const hasLostStatus = run.dueMs !== null && run.dueMs < lastDueMs && run.job === null && !isOver(run.status);
      const known = { ...run, isRestored: run.isRestored || hasLostStatus };
      return { ...known, next: nextStatus(known, blocker, nowMs, obsolescenceOf(run)) };
    });
  return notingRemovals(evaluated, nowMs);
}

function statusSteps(run: EvaluatedRun): BackupStep[] {
  const { name, status, next, result, isRestored } = run;
  if (isSame(status, next)) return isOver(status) && result === null ? [{ kind: 'RecordResult', run }] : [];
  return [
    { kind: 'UpdateStatus', run, status: next, event: isRestored || isOver(status) ? null : eventOf(name, next) },
  ];
}

/**
 * Whether a run may start. A run whose Job was recently refused yields to other runs, because the quota or policy may
 * affect only that run.
 */
function mayStart({ refused }: BackupRun, nowMs: number): boolean {
  return refused === null || nowMs >= refused.retryAtMs;
}

/** The status updates for runs whose RaftCluster does not exist. */
export function decideOrphans(clusterName: string, runs: readonly BackupRun[], nowMs: number): readonly BackupEvent[] {
  const blocker = `RaftCluster ${clusterName} does not exist in this namespace`;
  return runs.flatMap((run) => {
    const status = isOver(run.status) ? run.status : nextStatus({ ...run, job: null }, blocker, nowMs);
    return run.isTerminating || isSame(run.status, status) ? [] : [{ kind: 'UpdateStatus', run, status, event: null }];
  });
}

/** Why no backup of this RaftCluster can start; null if one can. */
function blockerOf(cluster: RaftCluster): string | null {
  const { metadata, spec, status } = cluster;
  const { name } = metadata;
  if (spec.backup === undefined) return `RaftCluster ${name} has no backup destination: set spec.backup`;
  if (isSuspended(cluster)) return `RaftCluster ${name} is paused`;
  const excluded = findStateRefusal('Backup', cluster);
  if (excluded !== null) return `RaftCluster ${name} ${excluded}`;
  // The status has the new cluster ID before the survivor has. If the first backup failed, no log would be archived.
  if (status.quorumRecovery?.step === 'Recovering') return `RaftCluster ${name} is recovering its quorum`;
  const reason = status.conditions?.find(({ type }) => type === 'Ready')?.reason;
  const isCopying = reason === 'AwaitingSource' || reason === 'CopyingSource';
  return isCopying ? `RaftCluster ${name} is a standby without a complete copy of its source` : null;
}

/** Null if the run exists. A run of an earlier scope may have the name of that minute. */
function scheduledRun(
  cluster: RaftCluster,
  dueMs: number,
  runs: readonly BackupRun[],
  scope: BackupScope,
): NewRun | null {
  const usual = nameOf(cluster, dueMs);
  const isTaken = runs.some((run) => run.name === usual && !run.isRestored && !isCurrent(run, scope));
  const name = isTaken ? `${usual}-${scope.changes % 1000}` : usual;
  return runs.some((run) => run.name === name) ? null : { name, dueMs };
}

/** The name of a scheduled RaftBackup, such as NAME-20261223-0300. The suffix is the scheduled minute in UTC. */
function nameOf({ metadata }: RaftCluster, dueMs: number): string {
  const [date = '', time = ''] = new Date(dueMs).toISOString().split('T');
  return `${metadata.name}-${date.replaceAll('-', '')}-${time.slice(0, 5).replace(':', '')}`;
}

function isSame(a: RaftBackupStatus, b: RaftBackupStatus): boolean {
  const [[before], [after]] = [a.conditions ?? [], b.conditions ?? []];
  return before?.reason === after?.reason && before?.message === after?.message;
}

function eventOf(name: string, { conditions = [], revision }: RaftBackupStatus): ActionEvent | null {
  const [{ reason, message } = { reason: '', message: '' }] = conditions;
  if (reason === 'Failed') return { type: 'Warning', reason: 'BackupFailed', message: `Backup ${name}: ${message}` };
  if (reason !== 'Proved') return null;
  return { type: 'Normal', reason: 'BackupProved', message: `Backup ${name}, revision ${revision}: ${message}` };
}

/**
 * The maximum clock skew between operators and the API server. A run that is dated further in the future must come from
 * a wrong clock. Such a run is ignored, because it would suppress all backups until its date.
 */
const CLOCKS_DIFFER_MS = 3_600_000;

/**
 * The time of the next scheduled backup. The first one is due immediately, so that a misconfigured bucket is noticed at
 * once. If several scheduled times were missed, only one backup runs.
 */
function dueTimeMs({ spec }: RaftCluster, runs: readonly BackupRun[], nowMs: number): number | null {
  if (spec.backup?.schedule === undefined) return null;
  const times = runs.flatMap(({ dueMs, createdMs }) => (dueMs === null ? [] : [dueMs, createdMs]));
  const last = Math.max(...times.filter((timeMs) => timeMs < nowMs + CLOCKS_DIFFER_MS));
  const next = nextTime({ ...spec.backup, schedule: spec.backup.schedule }, Number.isFinite(last) ? last : nowMs);
  if (next.kind === 'Never') return null;
  return Number.isFinite(last) ? next.timeMs : nowMs;
}

/** The number of failed runs to keep for troubleshooting. */
const FAILED_KEPT = 5;

/** Finished scheduled runs whose backups no longer exist. Runs that users created are never deleted. */
function expiredRuns(runs: readonly EvaluatedRun[], { spec }: RaftCluster): readonly BackupRun[] {
  if (spec.paused || spec.backup === undefined) return [];
  const over = runs.filter(({ next }) => isOver(next)).sort((a, b) => oldestFirst(b, a));
  // The last scheduled run determines the next scheduled time.
  const last = over.find(({ dueMs }) => dueMs !== null);
  const verified = over.filter((run) => !isOnDemand(run) && run.next.id !== undefined);
  const failed = over.filter(({ next }) => next.id === undefined);
  return [...verified.slice(spec.backup.keep), ...failed.slice(FAILED_KEPT)].filter(
    (run) => !isOnDemand(run) && run !== last,
  );
}
