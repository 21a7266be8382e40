import assert from 'node:assert/strict';
import { test } from 'node:test';
import { labels } from '../../operator/api/names.ts';
import { KubeError } from '../../operator/kube/errors.ts';
import { clusterOf } from '../../operator/observe/testing/healthy.ts';
import { dryRunJob } from '../../operator/procedures/restore/objects/backup-reader-job.ts';
import { describeDryRun, describeList, dryRunReport, listReport } from './describe-backups.ts';
import { runReaderJob } from './run-reader-job.ts';

const cluster = clusterOf({ backup: { destination: { s3: { bucket: 'backups' } } } });
const job = dryRunJob(cluster, 'image', 'db-dry-run', { clusterID: 'aa', revision: 7 });
const inState = (state: object) => ({ containerStatuses: [{ name: 'command', state }] });
const exited = (exitCode: number, message: string) =>
  inState({ terminated: { exitCode, message, startedAt: '2027-01-01T00:00:00Z', finishedAt: '2027-01-01T00:00:42Z' } });

/** @param statuses the pod's status at each poll, a minute apart; null for no pod. The last one stays. */
async function run(...statuses: readonly (object | null)[]): Promise<{ outcome: string; causes: readonly string[] }> {
  let poll = 0;
  const writes: string[] = [];
  const api = {
    create: async (_: unknown, created: object) => {
      writes.push('create');
      return created;
    },
    delete: async () => void writes.push('delete'),
    list: async ({ kind }: { kind: string }) => {
      const status = statuses[Math.min(poll, statuses.length - 1)];
      if (status instanceof KubeError) throw status;
      if (kind === 'Pod') return { items: status === null ? [] : [{ metadata: { name: 'p', uid: 'p' }, status }] };
      return {
        items: [{ metadata: {}, note: 'exceeded quota', eventTime: new Date(1 + poll * 60_000).toISOString() }],
      };
    },
  };
  const causes: string[] = [];
  const outcome = await runReaderJob(api as never, job, dryRunReport, {
    pause: async () => assert.ok(poll++ < 100, 'the wait has no deadline'),
    nowMs: () => poll * 60_000,
    startLimitMs: 120_000,
    onBlocked: (cause) => causes.push(cause),
  }).then(
    (result) => describeDryRun(result)[0]!,
    (error: Error) => error.message,
  );
  assert.deepEqual(writes, ['create', 'delete']);
  return { outcome, causes };
}

test('a dry run reports its target and duration, however long it runs', async () => {
  const report = { cluster_id: 'aa', backup: 'b', timeline: 1, revision: 7, as_of: 'Monday' };
  const running = inState({ running: {} });
  const { outcome, causes } = await run(null, running, running, running, exited(0, JSON.stringify(report)));
  assert.match(outcome, /revision 7 of cluster aa, as of Monday, from backup b, in 42s/);
  assert.deepEqual(causes, ['exceeded quota']);
});

test('each failure names its cause', async () => {
  assert.match((await run(null)).outcome, /does not start: exceeded quota/);
  assert.equal((await run(exited(1, 'quorate: wrong key\n'))).outcome, 'wrong key');
  assert.match((await run(exited(0, ''))).outcome, /no readable report/);
  assert.equal((await run({ phase: 'Failed', message: 'evicted' })).outcome, 'evicted');
  assert.match((await run(inState({ running: {} }), null)).outcome, /was deleted/);
});

test('an unreachable API server is shown, and ends the wait only if it lasts', async () => {
  const [down, running] = [new KubeError('Unreachable', 'connection refused'), inState({ running: {} })];
  const { outcome, causes } = await run(running, down);
  assert.match(outcome, /API server.*connection refused/);
  assert.match(causes[0]!, /API server.*connection refused/);
  assert.equal((await run(running, running, running, down, running, down, exited(1, 'late'))).outcome, 'late');
});

test('the Job is invisible to the operator, and cannot reach the members', () => {
  for (const metadata of [job.metadata, job.spec!.template.metadata])
    assert.equal(metadata!.labels![labels.cluster], undefined);
  assert.doesNotMatch(JSON.stringify(job), /admin-token/);
});

test('the list tells a cluster without a log from one whose log is unknown', () => {
  const clusters = [{ log: { from: 'b', until: 'c' } }, { log: null }, {}].map((log, at) => ({
    cluster_id: `id${at}`,
    from: 'a',
    until: 'b',
    ...log,
  }));
  const text = describeList(listReport.parse({ clusters, omitted: 2 }), 'id0').join('\n');
  assert.match(text, /id0 \(current\) .*b to c\nid1 .*-\nid2 .*unknown\n.*not shown: 2/);
});

test('the list says that there are no backups only if it has read every record', () => {
  const textOf = (report: object): string => describeList(listReport.parse(report), 'id').join('\n');
  assert.match(textOf({ clusters: [] }), /has no backups/);
  assert.match(textOf({ clusters: [], unreadable: 2 }), /^Unreadable records .*: 2\./);
  const clusters = [{ cluster_id: 'id', from: 'a', until: 'b' }];
  assert.match(textOf({ clusters, unreadable: 1 }), /\(current\).*\nUnreadable records .*: 1\./);
});
