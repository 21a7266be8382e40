import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftBackupStatus } from '../api/backup.ts';
import { currentBackups, stampOf } from '../api/backup-scope.ts';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../api/types.ts';
import { clusterOf } from '../observe/testing/healthy.ts';
import type { BackupJob, BackupRun } from '../observe/types.ts';
import { type BackupPlan, decideBackups, decideOrphans } from './decide-backups.ts';
import { isOver } from './run-status.ts';
import { pruneEvent } from './summary.ts';

const at = (time: string): number => Date.parse(`2026-03-${time}Z`);
const nowMs = at('10T12:00:00');
const backup = { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *', keep: 2 } as const;
const { scope } = currentBackups(clusterOf({ backup }, { backup: {} }));

const runOf = (name: string, change: Partial<BackupRun> = {}): BackupRun => ({
  name,
  uid: `uid-${name}`,
  resourceVersion: '1',
  createdMs: nowMs,
  dueMs: nowMs,
  stamp: null,
  isLast: false,
  isOwned: true,
  isTerminating: false,
  status: {},
  result: isOver(change.status ?? {}) ? change.status! : null,
  isRestored: false,
  job: null,
  refused: null,
  ...change,
});

const jobOf = (change: Partial<BackupJob> = {}): BackupJob => ({
  uid: 'job',
  createdMs: nowMs,
  outcome: null,
  isActive: true,
  hasStarted: true,
  startingSinceMs: nowMs,
  newestUid: 'pod',
  terminationMessage: null,
  report: null,
  waitingFor: null,
  givenUpFor: null,
  ...change,
});

const reportOf = (takenAt: string) => ({
  backup: {
    id: 'i',
    cluster_id: 'aa',
    revision: 7,
    taken_at: takenAt,
    stored_bytes: 9,
    proof: { kind: 'compared', reason: '' },
  },
  oldest_taken_at: '2026-03-01T03:00:00Z',
  every_revision_since: '2026-03-02T03:00:00Z',
});

const overAs = (reason: 'Proved' | 'Failed', more: Partial<RaftBackupStatus> = {}): RaftBackupStatus => ({
  ...more,
  conditions: [
    { type: 'Complete', status: reason === 'Proved' ? 'True' : 'False', reason, message: 'M.', lastTransitionTime: '' },
  ],
});
const verified = (createdMs: number): Partial<BackupRun> => ({
  createdMs,
  dueMs: createdMs,
  status: overAs('Proved', { id: 'i', takenAt: new Date(createdMs).toISOString(), revision: 1, proof: 'Compared' }),
});

function decide(
  runs: readonly BackupRun[],
  now = nowMs,
  spec: RaftClusterSpecInput = {},
  status: RaftClusterStatus = {},
): BackupPlan {
  return decideBackups(clusterOf({ backup, ...spec }, { backup: {}, ...status }), runs, now);
}
const kinds = ({ steps }: BackupPlan): string[] =>
  steps.map((step) => `${step.kind} ${step.kind === 'Schedule' ? step.name : step.run.name}`);

test('the first backup is due immediately, later ones on schedule, and missed ones are made up once', () => {
  assert.deepEqual(kinds(decide([])), ['Schedule db-20260310-1200']);
  const last = runOf('last', verified(nowMs));
  const waiting = decide([last]);
  assert.deepEqual(kinds(waiting), []);
  assert.equal(waiting.againAfterMs, 60_000);
  assert.equal(decide([last], at('11T02:59:50')).againAfterMs, 10_000);
  assert.deepEqual(kinds(decide([last], at('20T12:00:00'))), ['Schedule db-20260311-0300']);
  const madeUp = runOf('made-up', { ...verified(at('20T12:00:00')), dueMs: at('11T03:00:00') });
  assert.deepEqual(kinds(decide([last, madeUp], at('20T12:00:01'))), []);
});

test('a run whose creation time precedes its scheduled time is not repeated', () => {
  const early = runOf('early', { ...verified(at('11T02:59:30')), dueMs: at('11T03:00:00') });
  assert.deepEqual(kinds(decide([early], at('11T03:00:01'))), []);
});

test('a run dated by a wrong clock does not delay later runs', () => {
  const ahead = runOf('ahead', { ...verified(nowMs), dueMs: at('30T12:00:00') });
  assert.deepEqual(kinds(decide([ahead], at('11T03:00:00'))), ['Schedule db-20260311-0300']);
});

test('the schedule follows its time zone, including daylight saving time', () => {
  const inBerlin = { backup: { ...backup, timeZone: 'Europe/Berlin' } };
  const last = runOf('last', verified(at('28T12:00:00')));
  assert.deepEqual(kinds(decide([last], at('29T00:59:59'), inBerlin)), []);
  assert.deepEqual(kinds(decide([last], at('29T01:00:00'), inBerlin)), ['Schedule db-20260329-0100']);
});

test('backups run one at a time, oldest first', () => {
  const first = runOf('first', { createdMs: nowMs - 1 });
  const second = runOf('second', { dueMs: null });
  assert.deepEqual(kinds(decide([second, first])), ['UpdateStatus second', 'Start first']);
  const running = decide([{ ...first, job: jobOf() }, second]);
  assert.deepEqual(kinds(running), ['UpdateStatus first', 'UpdateStatus second']);
  assert.equal(running.againAfterMs, 10_000);
});

test('no backup starts for a paused, hibernated, deleted, unbootstrapped, copying or unconfigured cluster, and the run says why', () => {
  const run = runOf('mine', { dueMs: null });
  const notReady = (reason: string): RaftClusterStatus => ({
    conditions: [{ type: 'Ready', status: 'False', reason, message: '', lastTransitionTime: '' }],
  });
  const cases: readonly (readonly [RegExp, RaftClusterSpecInput, RaftClusterStatus?])[] = [
    [/without a complete copy/, {}, notReady('AwaitingSource')],
    [/without a complete copy/, {}, notReady('CopyingSource')],
    [/is paused/, { paused: true }],
    [/is paused/, { paused: true }, { hasFormed: false }],
    [/replicas is 0/, { replicas: 0 }],
    [/is being restored/, {}, { restore: { step: 'Bootstrapping', since: '' } }],
    [/replicas is 0/, { replicas: 0 }, { restore: { step: 'Bootstrapping', since: '' } }],
    [/is not bootstrapped yet/, {}, { hasFormed: false }],
    [/has no backup destination: set spec\.backup/, { backup: undefined }],
  ];
  for (const [why, spec, status] of cases) {
    const { steps } = decide([run], nowMs, spec, status);
    assert.equal(steps.length, 1);
    const [step] = steps;
    assert.match((step?.kind === 'UpdateStatus' && step.status.conditions?.[0]?.message) || '', why);
  }
  const [orphan] = decideOrphans('typo', [run], nowMs);
  assert.match(orphan?.status.conditions?.[0]?.message ?? '', /RaftCluster typo does not exist in this namespace/);
});

test('backups continue for a deleted RaftCluster with deletion protection', () => {
  const plain = clusterOf({ backup, deletionProtection: true });
  const deletionTimestamp = '2026-03-10T00:00:00Z';
  const cluster = { ...plain, metadata: { ...plain.metadata, deletionTimestamp } };
  assert.deepEqual(kinds(decideBackups(cluster, [], nowMs)), ['Schedule db-20260310-1200']);
  const leaving = { ...cluster, spec: { ...cluster.spec, deletionProtection: false } };
  assert.deepEqual(kinds(decideBackups(leaving, [], nowMs)), []);
});

test('a verified backup reports its contents, and the cluster reports its restorable range', () => {
  const takenAt = '2026-03-10T12:00:00Z';
  const done = runOf('done', { job: jobOf({ outcome: 'Complete', isActive: false, report: reportOf(takenAt) }) });
  const { steps, summary } = decide([done], nowMs + 5000);
  const [step] = steps;
  assert.ok(step?.kind === 'UpdateStatus');
  assert.deepEqual([step.status.revision, step.status.proof, step.event?.reason], [7, 'Compared', 'BackupProved']);
  const provedAt = new Date(nowMs + 5000).toISOString();
  const lastProved = { name: 'done', revision: 7, takenAt, provedAt, proof: 'Compared' };
  const [restorableFrom, everyRevisionSince] = ['2026-03-01T03:00:00Z', '2026-03-02T03:00:00Z'];
  assert.deepEqual(summary, { scope, restorableFrom, restorableUntil: takenAt, everyRevisionSince, lastProved });
});

test('a failure reports the termination message until a later backup succeeds', () => {
  const errorMessage = 's3://no-such-bucket/: The specified bucket does not exist (NoSuchBucket)';
  const failed = runOf('failed', {
    job: jobOf({ outcome: 'Failed', isActive: false, terminationMessage: errorMessage }),
  });
  const before = runOf('before', verified(nowMs - 1000));
  const { steps, summary } = decide([before, failed]);
  assert.ok(steps[0]?.kind === 'UpdateStatus');
  assert.equal(steps[0].event?.reason, 'BackupFailed');
  assert.deepEqual(summary?.failure, { name: 'failed', message: `${errorMessage}.` });
  assert.equal(summary?.lastProved?.name, 'before');
  const after = runOf('after', verified(nowMs + 1000));
  const repaired = decide(
    [before, { ...failed, status: overAs('Failed') }, after],
    nowMs + 2000,
    {},
    { backup: summary },
  );
  assert.equal(repaired.summary?.failure, undefined);
});

test('a pod waiting for a Secret is reported immediately and eventually gives up its turn', () => {
  const waitingFor = 'CreateContainerConfigError: secret "typo" not found';
  const run = runOf('stuck', { job: jobOf({ hasStarted: false, waitingFor }) });
  const early = decide([run]).steps[0];
  assert.match(
    (early?.kind === 'UpdateStatus' && early.status.conditions?.[0]?.message) || '',
    /secret "typo" not found/,
  );
  assert.deepEqual(kinds(decide([run], nowMs + 16 * 60_000)), ['UpdateStatus stuck', 'GiveUp stuck']);
});

test('a run whose Job is refused reports why, lets other runs go first and eventually fails', () => {
  const errorMessage = 'exceeded quota: jobs';
  const refused = { errorMessage, isNameTaken: false, sinceMs: nowMs, retryAtMs: nowMs + 10_000 };
  const first = runOf('first', { createdMs: nowMs - 1, refused });
  const { steps, summary, againAfterMs } = decide([first, runOf('second')]);
  assert.deepEqual(kinds({ steps } as BackupPlan), ['UpdateStatus first', 'Start second']);
  assert.deepEqual(summary?.failure, { name: 'first', message: `The Job cannot be created: ${errorMessage}.` });
  assert.equal(againAfterMs, 10_000);
  assert.deepEqual(kinds(decide([first], nowMs + 10_000)), ['Start first']);
  const [inTheEnd] = decide([first], nowMs + 16 * 60_000).steps;
  assert.equal(inTheEnd?.kind === 'UpdateStatus' && inTheEnd.event?.reason, 'BackupFailed');
});

test('a recreated pod gets the full start timeout', () => {
  const job = jobOf({ hasStarted: false, startingSinceMs: nowMs + 3_600_000, terminationMessage: null });
  assert.deepEqual(kinds(decide([runOf('moved', { job })], nowMs + 3_600_000 + 16 * 60_000)), [
    'UpdateStatus moved',
    'GiveUp moved',
  ]);
});

test('the cluster reports a blocked backup within minutes, and only while it is blocked', () => {
  const before = runOf('before', verified(nowMs - 1000));
  const failureOf = (job: Partial<BackupJob>, afterMs: number, runs: readonly BackupRun[] = []) => {
    const stuck = runOf('stuck', { job: jobOf(job) });
    const reported = { backup: { failure: { name: 'stuck', message: 'Old.' } } };
    return decide([...runs, stuck], nowMs + afterMs, {}, reported).summary?.failure?.message;
  };
  const noSecret = { hasStarted: false, waitingFor: 'secret "typo" not found' };
  assert.equal(failureOf(noSecret, 10_000), undefined);
  assert.equal(failureOf(noSecret, 61_000), 'The backup pod cannot start: secret "typo" not found.');
  assert.equal(
    failureOf({ terminationMessage: 'no such bucket' }, 61_000, [before]),
    'Retrying after: no such bucket.',
  );
  assert.match(failureOf({ hasStarted: false }, 61_000) ?? '', /has not started yet: check its events/);
  assert.equal(failureOf({}, 61_000), undefined);
});

test('scheduled RaftBackups are deleted with their backups, but user-created ones are kept', () => {
  const runs = [1, 2, 3, 4].map((day) => runOf(`run-${day}`, verified(nowMs - day)));
  const mine = runOf('mine', { ...verified(nowMs - 9), dueMs: null });
  const failed = Array.from({ length: 7 }, (_, at) =>
    runOf(`failed-${at}`, { createdMs: nowMs - 100 - at, status: overAs('Failed') }),
  );
  assert.deepEqual(kinds(decide([...runs, mine, ...failed])), [
    'Forget run-3',
    'Forget run-4',
    'Forget failed-5',
    'Forget failed-6',
  ]);
  assert.deepEqual(kinds(decide(runs, nowMs, { backup: undefined })), []);
});

test('the last verified backup is still reported after all RaftBackups are deleted', () => {
  const before = { restorableFrom: 'a', restorableUntil: 'b' };
  assert.deepEqual(decide([], nowMs, {}, { backup: before }).summary, { ...before, scope });
});

test('an invalid schedule or one that never fires creates no backup', () => {
  for (const schedule of ['0 3 31 2 *', '0 3 * * XYZ']) {
    assert.deepEqual(kinds(decide([], nowMs, { backup: { ...backup, schedule } })), []);
  }
});

test('the result of a finished run is recorded, also if an earlier release ran it', () => {
  assert.deepEqual(kinds(decide([runOf('a', { ...verified(nowMs), result: null })])), ['RecordResult a']);
});

test('a restored run gets its status back, does not run again, and does not count as the latest backup', () => {
  const saved = runOf('a', verified(nowMs - 60_000));
  const plan = decide([{ ...saved, status: {}, isRestored: true }]);
  assert.deepEqual(kinds(plan), ['UpdateStatus a', 'Schedule db-20260310-1200']);
  assert.partialDeepStrictEqual(plan.steps[0], { status: saved.status, event: null });
  assert.deepEqual(plan.summary, { scope });
});

test('of the runs that were restored without a result, only the last scheduled one runs', () => {
  const scheduled = ['08', '09', '10'].map((day) => runOf(day, { dueMs: at(`${day}T03:00:00`) }));
  const plan = decide([runOf('manual', { dueMs: null, isRestored: true }), ...scheduled]);
  assert.deepEqual(kinds(plan), ['UpdateStatus manual', 'UpdateStatus 08', 'UpdateStatus 09', 'Start 10']);
  assert.ok(plan.steps.every((step) => step.kind !== 'UpdateStatus' || isOver(step.status)));
});

test('a run reports that its backup was pruned, and the last scheduled run is kept for its time', () => {
  const manual = (name: string): BackupRun => {
    const status = { ...verified(nowMs).status, oldestTakenAt: new Date(nowMs).toISOString() };
    return runOf(name, { dueMs: null, status });
  };
  const plan = decide([runOf('scheduled', verified(nowMs - 60_000)), manual('a'), manual('b')]);
  assert.deepEqual(kinds(plan), ['UpdateStatus scheduled']);
  const conditions = [{ status: 'False', reason: 'Pruned' }];
  assert.partialDeepStrictEqual(plan.steps[0], { status: { conditions }, event: null });
});

test('a run that could not list the destination does not mark older backups as removed', () => {
  const takenAt = new Date(nowMs).toISOString();
  const before = verified(nowMs - 60_000);
  const older = runOf('older', { ...before, status: { ...before.status, clusterID: 'aa' } });
  for (const hasFailed of [false, true]) {
    const report = { ...reportOf(takenAt), oldest_taken_at: takenAt, listing_failed: hasFailed };
    const done = runOf('done', { createdMs: nowMs, job: jobOf({ outcome: 'Complete', isActive: false, report }) });
    assert.equal(kinds(decide([older, done])).includes('UpdateStatus older'), !hasFailed);
  }
});

const storedAs = (id: string, createdMs: number, change: Partial<BackupRun> = {}): BackupRun => {
  const run = verified(createdMs);
  return runOf(id, { ...run, status: { ...run.status, id, clusterID: 'aa' }, ...change });
};

test("a Job is told the backups of users' RaftBackups, including its own and one that has just finished", () => {
  const job = jobOf({ outcome: 'Complete', isActive: false, report: reportOf('2026-03-10T11:00:00Z') });
  const runs = [
    storedAs('scheduled', nowMs - 5),
    storedAs('mine', nowMs - 4, { dueMs: null }),
    storedAs('restored', nowMs - 3, { dueMs: null, isRestored: true }),
    storedAs('deleted', nowMs - 2, { dueMs: null, isTerminating: true }),
    runOf('finishing', { createdMs: nowMs - 1, dueMs: null, job }),
  ];
  const knownTo = (run: BackupRun) => decide([...runs, run]).steps.find((step) => step.kind === 'Start')?.known;
  const expected = ['aa/scheduled', 'aa/mine', 'aa/restored', 'aa/i'];
  assert.deepEqual(knownTo(runOf('next')), { pinned: ['mine', 'restored', 'i'], expected });
  assert.deepEqual(knownTo(runOf('next', { dueMs: null }))?.pinned, ['mine', 'restored', 'i', 'new']);
});

test("users' RaftBackups do not displace scheduled ones", () => {
  const scheduled = [storedAs('a', nowMs - 4), storedAs('b', nowMs - 3)];
  const mine = [storedAs('c', nowMs - 2, { dueMs: null }), storedAs('d', nowMs - 1, { dueMs: null })];
  assert.deepEqual(kinds(decide([...scheduled, ...mine])), []);
});

test('a backup that a Job reports missing is Pruned, also behind an older one, and stays so without the report', () => {
  const [older, lost] = [storedAs('older', nowMs - 2, { dueMs: null }), storedAs('lost', nowMs - 1, { dueMs: null })];
  const report = { ...reportOf(new Date(nowMs).toISOString()), missing: ['aa/lost', 'bb/older'] };
  const plan = decide([older, lost, runOf('done', { job: jobOf({ outcome: 'Complete', isActive: false, report }) })]);
  assert.deepEqual(kinds(plan), ['UpdateStatus lost', 'UpdateStatus done']);
  const [step] = plan.steps;
  assert.ok(step?.kind === 'UpdateStatus');
  assert.partialDeepStrictEqual(step.status.conditions, [{ status: 'False', reason: 'Pruned' }]);
  const pruned = { ...lost, status: step.status };
  const later = decide([older, pruned, runOf('next', { createdMs: nowMs + 1 })]);
  assert.deepEqual(kinds(later), ['Start next']);
  assert.partialDeepStrictEqual(later.steps[0], { known: { pinned: ['older', 'lost'] } });
  assert.equal(later.summary?.lastProved?.name, 'older');
  assert.deepEqual(decideOrphans('db', [pruned], nowMs), []);
});

test('the cluster reports a failed prune until one succeeds', () => {
  const report = { ...reportOf(new Date(nowMs).toISOString()), prune_problem: 'AccessDenied' };
  const done = runOf('done', { job: jobOf({ outcome: 'Complete', isActive: false, report }) });
  const { summary } = decide([done]);
  assert.deepEqual([summary?.pruneProblem, summary?.failure], ['AccessDenied', undefined]);
  assert.equal(pruneEvent(undefined, summary)?.message, 'Old backups cannot be removed: AccessDenied.');
  assert.equal(pruneEvent(summary, summary), null);
  const after = decide([done, runOf('after', verified(nowMs + 1))], nowMs + 1, {}, { backup: summary });
  assert.equal(after.summary?.pruneProblem, undefined);
});

const elsewhere = { backup: { ...backup, destination: { s3: { bucket: 'other' } } } };

test('after a new destination or cluster ID, earlier runs do not count, with or without a stamp', () => {
  const later = nowMs + 120_000;
  for (const stamp of [null, stampOf(scope)]) {
    const runs = [runOf('old', { ...verified(nowMs), stamp })];
    const { summary } = decide(runs);
    assert.deepEqual(kinds(decide(runs, later, {}, { backup: summary! })), []);
    for (const [spec, status] of [
      [elsewhere, {}],
      [{}, { clusterID: 'ff' }],
    ] as const) {
      const changed = decide(runs, later, spec, { ...status, backup: summary! });
      assert.deepEqual([kinds(changed), Object.keys(changed.summary!)], [['Schedule db-20260310-1202'], ['scope']]);
      const returned = decide(runs, later, {}, { backup: changed.summary! });
      assert.deepEqual(kinds(returned), ['Schedule db-20260310-1202']);
    }
  }
});

test('unstamped runs do not count after spec.backup was removed and set again', () => {
  const plan = decide([runOf('old', verified(nowMs))], nowMs + 120_000, {}, { backup: undefined });
  assert.deepEqual(kinds(plan), ['Schedule db-20260310-1202']);
});

test('other credentials are not a new destination', () => {
  const runs = [runOf('old', verified(nowMs))];
  const { summary } = decide(runs, nowMs, elsewhere);
  const destination = { s3: { bucket: 'other', credentialsSecretName: 'rotated' } };
  assert.deepEqual(decide(runs, nowMs, { backup: { ...backup, destination } }, { backup: summary! }).summary, summary);
});

test('a run for the former destination makes way at once, and a failure in the new one is not repeated', () => {
  const { summary } = decide([]);
  const stuck = runOf('db-20260310-1200', { stamp: stampOf(summary!.scope!), job: jobOf() });
  const changed = decide([stuck], nowMs, elsewhere, { backup: summary! });
  assert.deepEqual(kinds(changed), [`UpdateStatus ${stuck.name}`, `GiveUp ${stuck.name}`, `Schedule ${stuck.name}-1`]);
  assert.equal(changed.summary!.failure, undefined);
  const failed = runOf('new', { stamp: stampOf(changed.summary!.scope!), status: overAs('Failed') });
  const after = decide([failed], nowMs + 120_000, elsewhere, { backup: changed.summary! });
  assert.deepEqual([kinds(after), after.summary!.failure?.name], [[], 'new']);
});

test('the backups of an earlier scope stay pinned', () => {
  const undo = runOf('undo', { ...verified(nowMs - 1), dueMs: null, stamp: 'earlier' });
  assert.partialDeepStrictEqual(decide([undo, runOf('next')]).steps, [{ kind: 'Start', known: { pinned: ['i'] } }]);
});

test('the last backup of a restore that has ended is stopped, and the cluster reports no failure', () => {
  const plan = decide([runOf('old', verified(nowMs)), runOf('last', { dueMs: null, isLast: true, job: jobOf() })]);
  assert.deepEqual([kinds(plan), plan.summary!.failure], [['UpdateStatus last', 'GiveUp last'], undefined]);
});

test('a run that was restored unfinished waits for the cluster ID, instead of failing in the scope that it then counts for', () => {
  const summaryOf = (status: RaftClusterStatus) => decide([], nowMs, {}, status).summary!;
  const unknown = { hasFormed: undefined, clusterID: undefined, backup: undefined };
  const adopted = { backup: summaryOf(unknown) };
  const restored = runOf('saved', { stamp: stampOf(summaryOf(adopted).scope!) });
  assert.partialDeepStrictEqual(decide([restored], nowMs, {}, unknown).steps, [
    { status: { conditions: [{ reason: 'Waiting' }] } },
  ]);
  assert.deepEqual(kinds(decide([restored], nowMs, {}, adopted)), ['Start saved']);
});

test('the first backup after a quorum recovery waits for the survivor, because a failure would not be repeated', () => {
  const runs = [runOf('old', verified(nowMs))];
  const { summary } = decide(runs);
  const during = (step: 'Recovering' | 'WipingOthers'): string[] => {
    const quorumRecovery = { nonce: 'n', survivors: ['db-0'], lost: ['db-1', 'db-2'], step, since: '' };
    return kinds(decide(runs, nowMs + 120_000, {}, { clusterID: 'ff', quorumRecovery, backup: summary! }));
  };
  assert.deepEqual([during('Recovering'), during('WipingOthers')], [[], ['Schedule db-20260310-1202']]);
});
