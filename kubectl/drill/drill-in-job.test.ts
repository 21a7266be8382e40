import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../test/harness/until.ts';
import { drillInJob } from './drill-in-job.ts';
import { type FaultResult, injectFaults } from './inject-faults.ts';
import { FakeKubernetes, type Script } from './testing/fake-kubernetes.ts';
import { WorkloadProgress } from './workload-progress.ts';

const HOUR_MS = 3_600_000;

function begin(
  script: Script,
  signal = new AbortController().signal,
  onFaultResult: (one: FaultResult) => void = () => {},
) {
  const model = new FakeKubernetes(script);
  const drilling = drillInJob({
    kubernetes: model.access,
    cluster: model.cluster,
    request: { forMs: HOUR_MS, userSecretName: null },
    transferLeader: () => model.transferLeader(),
    signal,
    onRestored: () => {},
    onFaultResult,
    pollIntervalMs: 1,
  });
  return { model, drilling };
}

test('a drill injects faults in sequence, records a gap for each, and deletes the Job', async () => {
  const result: FaultResult[] = [];
  const { model, drilling } = begin({ endAt: 5 }, undefined, (one) => result.push(one));
  assert.equal((await drilling).verdict, 'PASSED');
  assert.deepEqual(model.actions, ['transfer', 'evict db-2', 'delete db-0', 'patch restartedAt', 'transfer']);
  assert.deepEqual(
    result.map(({ longest_gap }) => longest_gap?.gap_ms),
    [100, 200, 300, 400],
  );
  assert.equal(model.jobs, 0);
});

test('no fault is injected after the writers find a problem', async () => {
  const { model, drilling } = begin({ endAt: 2, why: 'a write is lost' });
  assert.equal((await drilling).why, 'a write is lost');
  assert.deepEqual(model.actions, ['transfer', 'evict db-2']);
  assert.equal(model.jobs, 0);
});

test('an interrupted drill reports its results so far and cleans up', async () => {
  const interrupted = new AbortController();
  const { model, drilling } = begin({ endAt: 9 }, interrupted.signal, () => interrupted.abort());
  assert.equal((await drilling).verdict, 'PASSED');
  assert.deepEqual(model.actions, ['transfer']);
  assert.equal(model.jobs, 0);
});

test('a drill that is interrupted before the writers start has no report', async () => {
  const { model, drilling } = begin({ endAt: 9 }, AbortSignal.abort());
  await assert.rejects(drilling, { name: 'AbortError' });
  assert.deepEqual([model.actions, model.jobs], [[], 0]);
});

test('fault injection retries while the API server is unavailable, and injects no fault twice', async () => {
  const { model, drilling } = begin({ endAt: 3, evictionFailures: ['Unreachable', 'Timeout'] });
  assert.equal((await drilling).verdict, 'PASSED');
  assert.deepEqual(model.actions, ['transfer', 'evict db-2', 'delete db-0']);
});

test('a drill says that there is no report if the writers are killed', async () => {
  const { model, drilling } = begin({ endAt: 1, isKilled: true });
  await assert.rejects(drilling, /^UserError: the workload produced no report: its pod was terminated or deleted$/);
  assert.equal(model.jobs, 0);
});

test('no fault is injected if the latest backup cannot be restored', async () => {
  const { model, drilling } = begin({ endAt: 9, restoreFailure: 'quorate: there are no backups in /data' });
  await assert.rejects(drilling, /^UserError: the latest backup cannot be restored: there are no backups in \/data$/);
  assert.deepEqual([model.actions, model.jobs], [[], 0]);
});

test('a drill fails and names the pod if the cluster does not recover from a fault', async (t) => {
  const model = new FakeKubernetes({ endAt: 9, heals: false });
  const workload = new WorkloadProgress();
  const writing = setInterval(() => workload.writes++, 1);
  const deadline = new AbortController();
  t.mock.method(AbortSignal, 'timeout', () => deadline.signal);
  const breaking = injectFaults({
    target: {
      api: model.access.api,
      namespace: 'apps',
      name: 'db',
      transferLeader: () => model.transferLeader(),
      signal: new AbortController().signal,
      pollIntervalMs: 1,
    },
    voters: 3,
    workload,
    forMs: HOUR_MS,
    onFaultResult: () => {},
    timeoutPerPodMs: 50,
  });
  await until('the eviction', () => model.actions.length === 2);
  const list = t.mock.method(model, 'list');
  await until('the drill to check the pods twice', () => list.mock.callCount() >= 2);
  deadline.abort();
  await assert.rejects(breaking, /evict a follower: timed out after .*: db-2 has not recovered/);
  clearInterval(writing);
  assert.deepEqual(model.actions, ['transfer', 'evict db-2']);
});

test('a drill fails immediately with the quota message if a quota rejects its pod', async () => {
  const podRefusal = 'Error creating: pods "db-drill" is forbidden: exceeded quota: team, requested: limits.memory=1Gi';
  const { model, drilling } = begin({ endAt: 9, podRefusal });
  await assert.rejects(drilling, (error: Error) => error.name === 'UserError' && error.message.endsWith(podRefusal));
  assert.equal(model.jobs, 0);
});
