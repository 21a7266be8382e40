import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drillCluster } from './cluster-report.ts';
import { FakeKubernetes } from './testing/fake-kubernetes.ts';

test('a fault that the API server rejects ends the drill with a report', async () => {
  const model = new FakeKubernetes({ endAt: 9, evictionFailures: ['Forbidden'] });
  const report = await drillCluster({
    kubernetes: model.access,
    cluster: model.cluster,
    request: { forMs: 3_600_000, userSecretName: null },
    transferLeader: () => model.transferLeader(),
    signal: new AbortController().signal,
    onRestored: () => {},
    onFaultResult: () => {},
    pollIntervalMs: 1,
  });
  assert.deepEqual([report.verdict, report.why], ['FAILED', 'evict Pod apps/db-2: it failed']);
  assert.deepEqual(
    report.faults.map(({ fault }) => fault),
    ['hand leadership over'],
  );
  assert.equal(model.jobs, 0);
});
