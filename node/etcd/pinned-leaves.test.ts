// @test {"sharesProcess": false}

/** A read can return a view of a leaf of the range cache. No budget counts that buffer once the leaf has replaced it. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import test, { type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { collectGarbage } from '../../test/harness/collect-garbage.ts';
import { until } from '../../test/harness/until.ts';
import { MAX_PACKED_VALUE_BYTES } from '../store/memory/ranges/leaf.ts';
import { LeafMemory } from '../store/memory/ranges/leaf-memory.ts';
import { startTestEtcd, type TestEtcd } from './testing/start-test-etcd.ts';

const WAITERS = 12;
const name = Buffer.from('k');
const value = 'v'.repeat(MAX_PACKED_VALUE_BYTES);

/** Replaces the buffer of the only leaf after each call of `wait`, and checks that the old ones are garbage. */
async function assertPinsNothing(t: TestContext, { put }: TestEtcd, wait: (n: number) => Promise<unknown>) {
  const buffers: WeakRef<ArrayBufferLike>[] = [];
  const { allocate } = LeafMemory.prototype;
  // A mock would keep its results.
  LeafMemory.prototype.allocate = function (liveBytes) {
    const allocated = allocate.call(this, liveBytes);
    buffers.push(new WeakRef(allocated.buffer));
    return allocated;
  };
  t.after(() => Object.assign(LeafMemory.prototype, { allocate }));
  for (let n = 1; n <= WAITERS; n += 1) {
    await put('/v1/kv/neighbor', value);
    await wait(n);
  }
  await put('/v1/kv/neighbor', value);
  await setImmediate();
  collectGarbage();
  const allocated = new Set(buffers.map((buffer) => buffer.deref() ?? buffer));
  const kept = [...allocated].filter((buffer) => !(buffer instanceof WeakRef));
  assert.ok(allocated.size >= WAITERS, `only ${allocated.size} buffers were allocated`);
  assert.ok(kept.length < WAITERS / 2, `${kept.length} buffers are still in memory`);
}

async function campaign({ call, client }: TestEtcd, lease: number) {
  await call('Lease/LeaseGrant', 'LeaseGrantRequest', { ID: lease, TTL: 600 });
  const types = ['v3electionpb.CampaignRequest', 'v3electionpb.CampaignResponse'] as const;
  const stream = client.open('/v3electionpb.Election/Campaign', types);
  stream.send({ name, lease, value: Buffer.alloc(2000) });
  stream.end();
  return stream;
}

test('responses that wait on an HTTP/1.1 connection pin no leaf', async (t) => {
  const etcd = await startTestEtcd(t);
  using sockets = new DisposableStack();
  const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`;
  await assertPinsNothing(t, etcd, async (n) => {
    // After a list, the leaf returns views.
    assert.match(await (await etcd.request('/v1/kv?prefix=n')).text(), /neighbor/);
    const socket = sockets.adopt(connect(etcd.port, '127.0.0.1'), (opened) => void opened.destroy());
    socket.write(get('/v1/watch?key=other') + get('/v1/kv/neighbor'));
    await until(() => etcd.observed.filter((line) => line === 'GET /v1/kv/:key 200').length === n);
  });
});

test('waiting candidates pin no leaf', async (t) => {
  const etcd = await startTestEtcd(t);
  await (await campaign(etcd, 100)).next();
  await assertPinsNothing(t, etcd, async (n) => {
    await campaign(etcd, n);
    await until(() => etcd.member.watchesOpen === 2 * n);
  });
});

test('observers of an election pin no leaf', async (t) => {
  const etcd = await startTestEtcd(t);
  await (await campaign(etcd, 100)).next();
  await assertPinsNothing(t, etcd, async (n) => {
    const types = ['v3electionpb.LeaderRequest', 'v3electionpb.LeaderResponse'] as const;
    const stream = etcd.client.open('/v3electionpb.Election/Observe', types);
    stream.send({ name });
    stream.end();
    await until(() => etcd.member.watchesOpen === n);
  });
});
