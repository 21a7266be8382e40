import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '../client/client.ts';
import { startTestEtcd } from '../node/etcd/testing/start-test-etcd.ts';
import { replacementNote } from '../node/store/cluster/replication/replaced.ts';
import { replicationOf } from './cluster.ts';
import { quorateFence } from './fence.ts';
import { readFreshness } from './freshness.ts';
import { grpcSource } from './grpc-source.ts';

test('a fence is detected with gRPC alone, also on a replaced cluster', async (t) => {
  const endpoints = [(await startTestEtcd(t)).url];
  const admin = createClient({ endpoints });
  const connection = await grpcSource({
    endpoints,
    admin,
    credentials: async () => ({ tls: {}, adminToken: null }),
    user: null,
    usesClientCertificate: false,
    directory: 'unused',
    onProgress: () => {},
  }).connect();
  t.after(() => connection.close());
  const readKind = async () => (await readFreshness(connection, null, 'cccccccc00000003', 0)).kind;
  const { clusterId: sourceId } = await connection.position();
  assert.equal(await readKind(), 'Current');
  await quorateFence(admin, { sourceId, successor: 'bbbbbbbb00000002', attempt: 1 }).raise();
  assert.equal(await readKind(), 'Outdated');
  const { epoch } = replicationOf(await admin.followed());
  await admin.changeReplication({ kind: 'TrustProcess', epoch, process: replacementNote('bbbbbbbb00000002', 1) });
  await assert.rejects(admin.get('a'), { code: 'replaced' });
  assert.equal(await readKind(), 'Outdated');
});
