import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createStage } from './run.ts';
import { NAME, NAMESPACE } from './stored-cluster.ts';

test('after a switchover, a Job replaces the follower, and is removed when it has marked the source', async () => {
  const { store, members, cluster, trace, editSpec, settle } = createStage();
  members.sourceClusterId = 'ff';
  editSpec({ replicas: 1, bootstrap: { follow: { endpoints: ['http://old:2379'], mode: 'Switch' } } });
  await settle();
  assert.notEqual(store.get('Deployment', NAMESPACE, `${NAME}-follower`), null);
  for (const raft of members.rafts.values()) raft.revision = 9;
  members.sourceClusterId = null;
  await settle();
  assert.deepEqual(cluster.status().follow, { clusterID: 'ff', state: 'TakenOver' });
  assert.deepEqual([...store.list('Deployment'), ...store.list('Job')], []);
  assert.match(trace.join('\n'), /has no remaining steps/);
});
