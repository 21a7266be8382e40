import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplication } from '../../client/api/replication.ts';
import { createClient } from '../../client/client.ts';
import { startTestEtcd } from '../../node/etcd/testing/start-test-etcd.ts';
import { replacementNote } from '../../node/store/cluster/replication/replaced.ts';
import { replicationOf } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';
import { grpcSource } from '../grpc/grpc-source.ts';
import { quorateFence } from './fence.ts';
import { readFreshness } from './freshness.ts';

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

test('a source that is itself a standby passes on its lag, and is reported after a minute without a sync', async () => {
  const time = '2026-12-18T14:05:00Z';
  const syncedWallMs = Date.parse(time);
  const read = (source: string | null, change: Partial<ApiReplication>, ageMs = 0) => {
    const replication = { state: 'Following', complete: true, epoch: 1, ...change } as const;
    return readFreshness({} as SourceConnection, { source, replication }, 'c3', syncedWallMs + ageMs);
  };
  const synced = { revision: 7, time };
  assert.deepEqual(await read('c1', { synced }, 60_000), { kind: 'Replica', syncedWallMs, problem: null });
  assert.match(JSON.stringify(await read('c1', { synced }, 60_001)), /Replica.*is not in sync with it/);
  assert.match(JSON.stringify(await read('c1', {})), /Outdated.*is not in sync with it/);
  assert.match(JSON.stringify(await read('c1', { state: 'Fenced', synced })), /Outdated.*in favor of cluster c1/);
  assert.deepEqual(await read('c3', { state: 'Fenced' }), { kind: 'Current' });
  assert.deepEqual(await read(null, { state: 'Promoted' }), { kind: 'Current' });
});
