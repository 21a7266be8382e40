// @test {"suite": "integration"}

/** Results that exceed the memory budget, on every protocol. */
import assert from 'node:assert/strict';
import { constants } from 'node:http2';
import test, { type TestContext } from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { until } from '../../../test/harness/until.ts';
import { testClient } from '../../admission/testing/test-admission.ts';
import { Transfer } from '../../admission/transfer.ts';
import { Code } from '../grpc/status.ts';
import type { Message } from '../testing/grpc-client.ts';
import { startTestEtcd } from '../testing/start-test-etcd.ts';

const BUDGET_BYTES = 2 << 20;
const VALUES = Array.from({ length: 30 }, (_, n) => String(n).padEnd(30_000, 'v'));
const ALL = { key: Buffer.from('k'), range_end: Buffer.from('l') };
const RANGE_TYPES = ['etcdserverpb.RangeRequest', 'etcdserverpb.RangeResponse'] as const;

async function start(t: TestContext) {
  const etcd = await startTestEtcd(t, {}, { budgetBytes: BUDGET_BYTES });
  for (const [n, value] of VALUES.entries()) await etcd.put(`/v1/kv/k${10 + n}`, value);
  return etcd;
}

function valuesOf({ kvs }: Message, encoding?: 'base64'): string[] {
  return kvs.map(({ value }: Message) => String(Buffer.from(value, encoding)));
}

test('gRPC returns the whole range, also in a transaction and in a sorted stream', async (t) => {
  const etcd = await start(t);
  const page = await etcd.call('KV/Range', 'RangeRequest', { ...ALL, limit: 29 });
  assert.deepEqual([valuesOf(page), page['more'], Number(page['count'])], [VALUES.slice(0, 29), true, 30]);
  const txn = await etcd.call('KV/Txn', 'TxnRequest', { success: [{ request_range: ALL }, { request_range: ALL }] });
  assert.deepEqual(
    txn['responses'].map((one: Message) => valuesOf(one['response_range'])),
    [VALUES, VALUES],
  );
  const types = ['etcdserverpb.RangeRequest', 'etcdserverpb.RangeStreamResponse'] as const;
  const { replies } = await etcd.client.outcome('/etcdserverpb.KV/RangeStream', types, {
    ...ALL,
    sort_target: 'VALUE',
  });
  assert.deepEqual(
    replies.flatMap((part) => valuesOf(part['range_response'])),
    VALUES.toSorted(),
  );
  assert.deepEqual(etcd.faults, []);
});

test('the gateway and the HTTP API return the whole range', async (t) => {
  const etcd = await start(t);
  const gateway = await etcd.post('/v3/kv/range', { key: btoa('k'), range_end: btoa('l') });
  assert.deepEqual(valuesOf((await gateway.json()) as Message, 'base64'), VALUES);
  const page = (await (await etcd.request('/v1/kv?prefix=k')).json()) as Message;
  const txn = (await (
    await etcd.post('/v1/txn', JSON.parse('{"then": [{"get": {"key": "k", "range_end": "l"}}]}'))
  ).json()) as Message;
  for (const { items } of [page, txn['results'][0].get]) {
    assert.deepEqual(
      items.map(({ value }: Message) => value),
      VALUES,
    );
  }
});

test('a client that stops reading holds about one page, and nothing once it is gone', async (t) => {
  const etcd = await start(t);
  const { memory } = etcd.member.admission;
  const stream = etcd.client.open('/etcdserverpb.KV/Range', RANGE_TYPES);
  stream.http2.pause();
  stream.send(ALL);
  stream.end();
  await spinUntil(() => memory.bytesByUse.response > 0);
  assert.ok(memory.usedBytes < BUDGET_BYTES / 4, `${memory.usedBytes} bytes`);
  stream.http2.destroy();
  await spinUntil(() => memory.usedBytes === 0);
  assert.deepEqual(etcd.faults, []);
});

async function startUnreadCall(t: TestContext, method: string, request: Message) {
  const etcd = await start(t);
  const types = [`etcdserverpb.${method.replace('Stream', '')}Request`, `etcdserverpb.${method}Response`] as const;
  const stream = etcd.client.open(`/etcdserverpb.KV/${method}`, types);
  stream.http2.pause();
  stream.send(request);
  stream.end();
  // While the member reads a page, it buffers nothing that an eviction could abort.
  const { bytesByUse } = etcd.member.admission.memory;
  await until(
    'flow control to hold back the response',
    () => stream.http2.readableLength > 0 && stream.http2.state.localWindowSize === 0 && bytesByUse.response > 0,
  );
  const outcome = async () => {
    stream.http2.resume();
    const { code } = await stream.ended;
    return stream.http2.rstCode === constants.NGHTTP2_REFUSED_STREAM ? 'Refused' : code;
  };
  return { admission: etcd.member.admission, outcome };
}

const SOME = { request_range: { ...ALL, limit: 10 } };

for (const [name, method, request, expected] of [
  ['range', 'Range', ALL, 'Refused'],
  ['range stream', 'RangeStream', ALL, 'Refused'],
  ['read-only transaction', 'Txn', { success: [SOME] }, 'Refused'],
  ['writing transaction', 'Txn', { success: [SOME, { request_put: { key: Buffer.from('a') } }] }, Code.Unavailable],
] as const) {
  test(`a ${name} that is aborted midway is ${expected === 'Refused' ? '' : 'not '}reset for a retry`, async (t) => {
    const { admission, outcome } = await startUnreadCall(t, method, request);
    const refusals = t.mock.method(admission.memory, 'refuse').mock;
    const demand = admission.memory.reserve(testClient(admission), 'request');
    t.mock.getter(Transfer.prototype, 'hasStalled', () => true);
    // The budget pauses after a fruitless search for evictions, so keep asking, as a waiting request does.
    await until('the eviction of the response', () => {
      demand.tryAdd(10 * BUDGET_BYTES);
      return refusals.callCount() > 0;
    });
    assert.equal(await outcome(), expected);
  });
}

test('a range whose later pages become unavailable is reset for a retry', async (t) => {
  const { admission, outcome } = await startUnreadCall(t, 'Range', ALL);
  for (const request of admission.requests.values()) {
    t.mock.method(request, 'releaseAfter', () => Promise.reject(new RequestError('not_ready', 'the store closed')));
  }
  assert.equal(await outcome(), 'Refused');
});
