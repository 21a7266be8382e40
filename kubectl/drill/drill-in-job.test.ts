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
    lookEveryMs: 1,
  });
  return { model, drilling };
}

test('one fault after the other, each with its own gap, and the Job is deleted', async () => {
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

test('no fault comes once the writers have found something', async () => {
  const { model, drilling } = begin({ endAt: 2, why: 'a write is lost' });
  assert.equal((await drilling).why, 'a write is lost');
  assert.deepEqual(model.actions, ['transfer', 'evict db-2']);
  assert.equal(model.jobs, 0);
});

test('whoever interrupts it gets the report of what was done until then, and leaves nothing behind', async () => {
  const interrupted = new AbortController();
  const { model, drilling } = begin({ endAt: 9 }, interrupted.signal, () => interrupted.abort());
  assert.equal((await drilling).verdict, 'PASSED');
  assert.deepEqual(model.actions, ['transfer']);
  assert.equal(model.jobs, 0);
});

test('interrupted before the writers have begun, it has nothing to report', async () => {
  const { model, drilling } = begin({ endAt: 9 }, AbortSignal.abort());
  await assert.rejects(drilling, { name: 'AbortError' });
  assert.deepEqual([model.actions, model.jobs], [[], 0]);
});

test('an API server that is away while a fault is inflicted is asked again, and no fault is done twice', async () => {
  const { model, drilling } = begin({ endAt: 3, evictionFailures: ['Unreachable', 'Timeout'] });
  assert.equal((await drilling).verdict, 'PASSED');
  assert.deepEqual(model.actions, ['transfer', 'evict db-2', 'delete db-0']);
});

test('writers that are killed have no report, and that is told', async () => {
  const { model, drilling } = begin({ endAt: 1, isKilled: true });
  await assert.rejects(drilling, /^UserError: the workload produced no report: its pod was terminated or deleted$/);
  assert.equal(model.jobs, 0);
});

test('nothing is broken where the latest backup cannot be restored', async () => {
  const { model, drilling } = begin({ endAt: 9, restoreFailure: 'quorate: there are no backups in /data' });
  await assert.rejects(drilling, /^UserError: the latest backup cannot be restored: there are no backups in \/data$/);
  assert.deepEqual([model.actions, model.jobs], [[], 0]);
});

test('a fault that does not heal ends it, and the pod is named', async (t) => {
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
      lookEveryMs: 1,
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

test('a pod that a quota refuses ends the drill at once, with the message of the quota', async () => {
  const podRefusal = 'Error creating: pods "db-drill" is forbidden: exceeded quota: team, requested: limits.memory=1Gi';
  const { model, drilling } = begin({ endAt: 9, podRefusal });
  await assert.rejects(drilling, (error: Error) => error.name === 'UserError' && error.message.endsWith(podRefusal));
  assert.equal(model.jobs, 0);
});
