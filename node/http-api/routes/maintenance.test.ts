// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import test from 'node:test';
import type { ApiHash } from '../../../client/api/keys.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

/** More than the socket buffers hold, so that the response stays open. */
const LARGE_SNAPSHOT = Array<Buffer>(1000).fill(Buffer.alloc(1_000_000));

test('compaction returns the compacted revision, and rejects compacted and future revisions', async (t) => {
  const { post, put } = await startTestApi(t);
  for (const value of ['1', '2', '3']) await put('/v1/kv/a', value);
  assert.deepEqual(await (await post('/v1/compact', { revision: 3 })).json(), { revision: 4, compacted_revision: 3 });
  const again = await errorOf(await post('/v1/compact', { revision: 3 }));
  assert.deepEqual([again.status, again.code], [410, 'compacted']);
  const future = await errorOf(await post('/v1/compact', { revision: 99 }));
  assert.deepEqual([future.status, future.code], [400, 'future_revision']);
  for (const body of [{}, { revision: 0 }, { revision: '3' }, { revison: 3 }, { revision: 4, physical: true }]) {
    assert.equal((await post('/v1/compact', body)).status, 400, JSON.stringify(body));
  }
});

test('a snapshot is sent in full, with a descriptive file name', async (t) => {
  const { request, member } = await startTestApi(t);
  member.snapshotChunks = Array.from({ length: 40 }, (_, at) => Buffer.alloc(100_000, at));
  const response = await request('/v1/snapshot');
  assert.equal(
    response.headers.get('content-disposition'),
    'attachment; filename="quorate-00000000000000c1-1.snapshot"',
  );
  assert.deepEqual(Buffer.from(await response.arrayBuffer()), Buffer.concat(member.snapshotChunks));
  assert.equal(member.snapshotsOpen, 0);
});

test('an etcd-format snapshot has an etcd file name, and other formats are rejected', async (t) => {
  const { request, put } = await startTestApi(t);
  await put('/v1/kv/a', 'there');
  const response = await request('/v1/snapshot?format=etcd');
  assert.match(response.headers.get('content-disposition') ?? '', /\.db"$/);
  const content = Buffer.from(await response.arrayBuffer());
  assert.deepEqual(
    [content.length % 4096, content.readUInt32LE(16), content.includes('there')],
    [32, 0xed0cdaed, true],
  );
  assert.equal((await request('/v1/snapshot?format=zip')).status, 400);
});

test('a snapshot is closed when its client disconnects', async (t) => {
  const { port, member } = await startTestApi(t);
  member.snapshotChunks = LARGE_SNAPSHOT;
  const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/snapshot' }).end();
  const [response] = await once(request, 'response');
  response.resume();
  await once(response, 'data');
  assert.equal(member.snapshotsOpen, 1);
  request.destroy();
  await spinUntil(() => member.snapshotsOpen === 0);
});

test('a snapshot is closed when its client stalls', async (t) => {
  const { port, member } = await startTestApi(t, { limits: { maxStallMs: 50 } });
  member.snapshotChunks = LARGE_SNAPSHOT;
  const request = httpRequest({ host: '127.0.0.1', port, path: '/v1/snapshot' }).end();
  const [response] = await once(request, 'response');
  await spinUntil(() => member.snapshotsOpen === 0);
  response.resume();
  await assert.rejects(once(response, 'end'), /aborted/);
});

test('a failed snapshot aborts the response, so that it cannot look complete', async (t) => {
  const { request, member, logged } = await startTestApi(t);
  const { openSnapshot } = member;
  member.openSnapshot = async () => {
    const source = await openSnapshot.call(member);
    return {
      ...source,
      async *chunks() {
        yield Buffer.alloc(10);
        throw new Error('the disk is gone');
      },
    };
  };
  const response = await request('/v1/snapshot');
  assert.equal(response.status, 200);
  await assert.rejects(response.arrayBuffer(), /terminated/);
  assert.deepEqual(
    logged.map(({ event }) => event),
    ['api_request_failed'],
  );
  assert.equal(member.snapshotsOpen, 0);
});

test('concurrent snapshots are limited', async (t) => {
  const { request, member, port } = await startTestApi(t, { limits: { maxSnapshotStreams: 1 } });
  member.snapshotChunks = LARGE_SNAPSHOT;
  const first = httpRequest({ host: '127.0.0.1', port, path: '/v1/snapshot' }).end();
  await once(first, 'response');
  const refused = await errorOf(await request('/v1/snapshot'));
  assert.deepEqual([refused.status, refused.code], [429, 'overloaded']);
  first.destroy();
  await spinUntil(() => member.snapshotsOpen === 0);
  member.snapshotChunks = [];
  assert.equal((await request('/v1/snapshot')).status, 200);
});

test('a standby refuses snapshots until its copy is complete', async (t) => {
  const { request, post, member } = await startTestApi(t);
  await post('/v1/replication', { kind: 'Attach', source: 'e4a5b8fdabe08aa6', epoch: 1 });
  for (const path of ['/v1/snapshot', '/v1/snapshot?format=etcd']) {
    const response = await request(path);
    assert.equal(response.status, 409);
    assert.match(await response.text(), /no complete copy of its source/);
  }
  assert.equal(member.snapshotsOpen, 0);
  await post('/v1/replication', { kind: 'Synced', epoch: 1, revision: 1, age_ms: 0 });
  assert.equal((await request('/v1/snapshot')).status, 200);
});

test('the hash of a revision changes with the keys, and requires a revision', async (t) => {
  const { request, put } = await startTestApi(t);
  for (const value of ['1', '2']) await put('/v1/kv/a', value);
  const hashAt = async (revision: number) => (await (await request(`/v1/hash?revision=${revision}`)).json()) as ApiHash;
  const [first, second] = [await hashAt(2), await hashAt(3)];
  assert.deepEqual([first.revision, second.revision], [2, 3]);
  assert.notEqual(first.hash, second.hash);
  assert.equal((await request('/v1/hash')).status, 400);
});

test('a member without a leader sends only a serializable snapshot, and HEAD reads no data', async (t) => {
  const { request, member } = await startTestApi(t);
  member.isLeaderLost = true;
  assert.equal((await errorOf(await request('/v1/snapshot'))).code, 'no_leader');
  const { openSnapshot } = member;
  const chunks = t.mock.fn(async function* () {});
  member.openSnapshot = async () => ({ ...(await openSnapshot()), chunks });
  const { status, headers } = await request('/v1/snapshot?consistency=serializable', { method: 'HEAD' });
  assert.deepEqual([status, headers.get('content-type')], [200, 'application/octet-stream']);
  await spinUntil(() => member.snapshotsOpen === 0);
  assert.equal(chunks.mock.callCount(), 0);
});
