// @test {"suite": "integration"}

/** Ordinary bursts that exceed a limit wait or lose only their newest part. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { ApiTop } from '../../client/api/load.ts';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { admissionLimits } from '../admission/admission-limits.ts';
import { logRefusals } from '../diagnostics/refusal-log.ts';
import { startTestEtcd, type TestEtcd } from './testing/start-test-etcd.ts';

const MIB = 1 << 20;
const { budgetBytes } = admissionLimits({ memoryBytes: 256 * MIB, heapBytes: 176 * MIB, openFiles: 4096 }, false);
const WATCH = ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse'] as const;
const key = Buffer.from('k');

const times = <T>(count: number, send: (n: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: count }, (_, n) => send(n)));

/** Holds all writes until the member has begun to hold back requests, and then expects every one to succeed. */
async function assertBurstWaits(
  t: TestContext,
  burst: (etcd: TestEtcd) => Promise<unknown>,
  isUnderPressure = false,
): Promise<void> {
  const etcd = await startTestEtcd(
    t,
    { requestTimeoutMs: 60_000 },
    { budgetBytes, limits: { requestTimeoutMs: 60_000 } },
  );
  const { memory, limits } = etcd.member.admission;
  memory.isUnderPressure = isUnderPressure;
  const gate = Promise.withResolvers<void>();
  etcd.member.gate = gate.promise;
  let isOver = false;
  const done = burst(etcd).finally(() => {
    isOver = true;
  });
  done.catch(() => {});
  await spinUntil(() => memory.waitingCount >= 10 || isOver);
  gate.resolve();
  assert.ok(memory.usedBytes <= budgetBytes);
  await done;
  assert.deepEqual(
    [...limits.states.values()].filter(({ refusedCount }) => refusedCount > 0),
    [],
  );
  assert.equal(memory.bytesByUse.body, 0);
}

for (const isUnderPressure of [false, true]) {
  test(`40 concurrent puts of 1 MB succeed at 256 MiB${isUnderPressure ? ', under memory pressure' : ''}`, (t) => {
    const put = { key, value: Buffer.alloc(1_000_000) };
    return assertBurstWaits(t, ({ call }) => times(40, () => call('KV/Put', 'PutRequest', put)), isUnderPressure);
  });
}

test('300 concurrent transactions of 128 KB succeed at 256 MiB', (t) => {
  const success = Array.from({ length: 16 }, (_, n) => ({
    request_put: { key: Buffer.from(`k${n}`), value: Buffer.alloc(8000) },
  }));
  return assertBurstWaits(t, ({ call }) => times(300, () => call('KV/Txn', 'TxnRequest', { success })), true);
});

test('large writes wait in the HTTP API and in the gateway too', (t) => {
  const value = Buffer.alloc(750_000).toString('base64');
  return assertBurstWaits(t, ({ post, put }) =>
    times(42, async (n) => {
      const response = await [
        () => put('/v1/kv/k', value),
        () => post('/v1/txn', { then: [{ put: { key: 'k', value } }] }),
        () => post('/v3/kv/put', { key: 'aw==', value }),
      ][n % 3]!();
      assert.ok(response.ok, await response.text());
    }),
  );
});

test('a connection is not read while its small writes fill the budget', async (t) => {
  const { call, member } = await startTestEtcd(t, {}, { budgetBytes: MIB });
  const { memory } = member.admission;
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;
  const puts = times(400, () => call('KV/Put', 'PutRequest', { key, value: Buffer.alloc(4096) }));
  await spinUntil(() => memory.usedBytes >= MIB);
  // Gives a member that keeps reading the time to overflow.
  for (let n = 0; n < 20; n += 1) await setImmediate();
  gate.resolve();
  await puts;
});

test('large requests that run for long do not hold up other large requests', async (t) => {
  const { call, member } = await startTestEtcd(t);
  // A body that is silent for a second would let the waiting ones in.
  member.machine.stopClock();
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;
  const puts = times(4, () => call('KV/Put', 'PutRequest', { key, value: Buffer.alloc(1_400_000) }));
  await spinUntil(() => member.calls.length >= 2);
  member.machine.aheadMs = 6000;
  await spinUntil(() => member.calls.length >= 4);
  gate.resolve();
  await puts;
});

test('17,000 watches fit into 256 MiB', async (t) => {
  const { client } = await startTestEtcd(t, {}, { budgetBytes });
  const stream = client.open('/etcdserverpb.Watch/Watch', WATCH);
  stream.http2.cork();
  for (let n = 0; n < 17_000; n += 1) stream.send({ create_request: { key: Buffer.from(`device/${1e7 + n}`) } });
  stream.http2.uncork();
  for (let n = 0; n < 17_000; n += 1) assert.ok(!(await stream.next())['canceled']);
});

test('a watch above the limit is canceled alone, and is counted, logged and shown with its remedy', async (t) => {
  const { client, call, member, request } = await startTestEtcd(t, {}, { budgetBytes: 100_000 });
  const logged: Readonly<Record<string, unknown>>[] = [];
  logRefusals(member.admission, (_level, event, fields) => logged.push({ event, ...fields }));
  const stream = client.open('/etcdserverpb.Watch/Watch', WATCH);
  const create = (name: string) => {
    stream.send({ create_request: { key: Buffer.from(name) } });
    return stream.next();
  };
  await create('k');
  let reply = await create('other');
  await spinUntil(
    () => reply['canceled'],
    async () => {
      reply = await create('other');
    },
  );
  assert.match(reply['cancel_reason'], /open watches have reached their limit/);
  assert.ok((await create('other'))['canceled']);
  await call('KV/Put', 'PutRequest', { key });
  assert.equal((await stream.next())['events'].length, 1);
  assert.deepEqual(
    logged.map(({ event, limit }) => [event, limit]),
    [['limit_exceeded', 'watches']],
  );
  const { limits } = (await (await request('/v1/top?seconds=1')).json()) as ApiTop;
  const { refusals, capacity, remedy } = limits!.find(({ name }) => name === 'watches')!;
  assert.deepEqual([refusals, capacity, remedy], [2, 125_000, logged[0]!['remedy']]);
});

test('each API counts the refusals that other layers report', async (t) => {
  const { call, put, post, member } = await startTestEtcd(
    t,
    { maxRequestBytes: 10 },
    { limits: { maxRequestBytes: 10 } },
  );
  await assert.rejects(call('KV/Put', 'PutRequest', { key, value: Buffer.alloc(20) }), /too large/);
  await assert.rejects(call('KV/Put', 'PutRequest', { key, value: Buffer.alloc(MIB) }), /larger than max/);
  assert.equal((await put('/v1/kv/k', 'x'.repeat(20))).status, 413);
  assert.equal((await post('/v3/kv/put', { key: 'aw==', value: 'x'.repeat(20) })).status, 400);
  assert.equal(member.admission.limits.states.get('request_size')!.refusedCount, 4);
});

test('a connection that downloads a snapshot is spared as a guest, unlike one that reads keys', async (t) => {
  const { client, call, request, member } = await startTestEtcd(t);
  const isSpared = () => [...member.admission.clients].map(({ isAdministrator }) => isAdministrator);
  await call('KV/Range', 'RangeRequest', { key });
  assert.deepEqual(isSpared(), [false]);
  const types = ['etcdserverpb.SnapshotRequest', 'etcdserverpb.SnapshotResponse'] as const;
  await client.outcome('/etcdserverpb.Maintenance/Snapshot', types, {});
  await (await request('/v1/snapshot')).arrayBuffer();
  assert.deepEqual(isSpared(), [true, true]);
});
