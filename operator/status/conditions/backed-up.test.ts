import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BackupStatus, Condition, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { settledOf, startMs } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { statusOf } from '../status-of.ts';

const HOUR_MS = 3_600_000;
const hoursAgo = (hours: number): string => new Date(startMs - hours * HOUR_MS).toISOString();
const provedAt = (takenAt: string): BackupStatus => ({
  restorableFrom: takenAt,
  restorableUntil: takenAt,
  lastProved: { name: 'db-1', revision: 7, takenAt, proof: 'Compared' },
});
const failure = { name: 'db-2', message: 'Access Denied' };

/** The BackedUp condition of a cluster with hourly backups. */
function backedUp(
  backup: BackupStatus,
  status: RaftClusterStatus = {},
  replicas = 3,
  continuous = false,
): Condition | undefined {
  const destination = { volume: { claimName: 'backups' } };
  const spec = { replicas, backup: { destination, schedule: '0 * * * *', continuous } };
  const view = viewOf(settledOf(spec, { backup, ...status }));
  return statusOf(view, decide(view), view.cluster.status).conditions?.find(({ type }) => type === 'BackedUp');
}

test('a single failed run does not make the backup overdue', () => {
  assert.equal(backedUp(provedAt(hoursAgo(1)))?.reason, 'Proved');
  const failed = backedUp({ ...provedAt(hoursAgo(1)), failure });
  assert.deepEqual([failed?.reason, failed?.message], ['BackupFailed', 'db-2: Access Denied']);
});

test('a backup is overdue after two periods, whether or not runs fail, and the cause is reported', () => {
  assert.equal(backedUp(provedAt(hoursAgo(3)))?.reason, 'Overdue');
  const failed = backedUp({ ...provedAt(hoursAgo(3)), failure });
  assert.equal(failed?.reason, 'Overdue');
  assert.match(
    failed.message,
    /^No backup has been verified since 2026-\S+, .* schedule periods\. db-2: Access Denied$/,
  );
});

test('after a gap in the archived log, the start of point-in-time recovery is reported', () => {
  const [oldest, afterGap, newest] = [hoursAgo(9), hoursAgo(4), hoursAgo(1)];
  const backup = { ...provedAt(newest), restorableFrom: oldest, everyRevisionSince: afterGap, log: { archived: true } };
  assert.match(
    backedUp(backup, {}, 3, true)!.message,
    new RegExp(`^The cluster can be restored to any revision since ${afterGap}, and to any backup since ${oldest}\\.`),
  );
  assert.match(backedUp(backup)!.message, new RegExp(`^The cluster can be restored to any backup since ${oldest}\\.`));
});

test('a hibernated cluster is not reported as missing backups', () => {
  assert.equal(backedUp(provedAt(hoursAgo(72)), {}, 0)?.status, 'Unknown');
});

test('a bucket that never worked is reported like one that fails later', () => {
  const failing = (lastTransitionTime: string): RaftClusterStatus => ({
    conditions: [{ type: 'BackedUp', status: 'False', reason: 'BackupFailed', message: '', lastTransitionTime }],
  });
  assert.equal(backedUp({ failure }, failing(hoursAgo(1)))?.reason, 'BackupFailed');
  assert.equal(backedUp({ failure }, failing(hoursAgo(3)))?.reason, 'Overdue');
});

test('a failed prune is shown, although the cluster is backed up', () => {
  const condition = backedUp({ ...provedAt(hoursAgo(1)), pruneProblem: 'Access Denied' });
  assert.equal(condition?.status, 'True');
  assert.match(condition.message, /\. Old backups cannot be removed: Access Denied\.$/);
});
