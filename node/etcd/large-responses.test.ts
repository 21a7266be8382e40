// @test {"suite": "integration"}

/** Tests responses that span many encoded pages, over gRPC, the JSON gateway and the HTTP API. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import test, { type TestContext } from 'node:test';
import { LONG_TIMEOUT } from '../server/testing/test-cluster.ts';
import { BY_MEMBER } from '../store/cluster/auth/proposer.ts';
import { put } from '../store/testing/store-under-test.ts';
import type { Command } from '../store/types.ts';
import { protoRoot } from './proto/reflected.ts';
import type { Message } from './testing/grpc-client.ts';
import { startTestEtcd, type TestEtcd } from './testing/start-test-etcd.ts';

const LEASE = 2n ** 62n + 1n;
const KEYS = Array.from({ length: 1200 }, (_, n) => `k"é${1000 + n}`);
const PAIRS = KEYS.map((key, n) => [key, `${n}\n`.repeat(n % 3 === 0 ? 600 : 1)] as const);
const ALL = { key: Buffer.from('k'), range_end: Buffer.from('l') };
const REWRITE = {
  success: [
    { request_range: { ...ALL, keys_only: true } },
    { request_put: { key: Buffer.from('z'), prev_kv: true } },
    { request_txn: { success: [{ request_delete_range: { ...ALL, prev_kv: true } }] } },
  ],
};

async function filled(t: TestContext): Promise<TestEtcd> {
  const etcd = await startTestEtcd(t);
  const propose = (command: Command): Promise<unknown> =>
    etcd.member.propose(command, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  await propose({ kind: 'LeaseGrant', id: LEASE, ttlSeconds: 3600 });
  await propose(put('z', 'old'));
  for (let from = 0; from < PAIRS.length; from += 100) {
    const success = PAIRS.slice(from, from + 100).map(([key, value]) => put(key, value, { lease: LEASE }));
    await propose({ kind: 'Txn', compares: [], success, failure: [] });
  }
  return etcd;
}

function pairsOf(items: readonly Message[]): string[][] {
  return items.map(({ key, value }) => [String(key), String(value)]);
}

/** The reference conversion, by protobufjs. */
function toJson(typeName: string, message: Message): object {
  const type = protoRoot().lookupType(`etcdserverpb.${typeName}`);
  return type.toObject(type.decode(type.encode(type.fromObject(message)).finish()), { longs: String, bytes: String });
}

async function bodyOf(response: Promise<Response>): Promise<Message> {
  return (await (await response).json()) as Message;
}

test('gRPC and the gateway return the same complete results', async (t) => {
  const [grpc, gateway] = [await filled(t), await filled(t)];
  for (const { member } of [grpc, gateway]) {
    // The two leases were granted at different times.
    member.timeToLive = async (id) => ({ lease: member.store.lease(id)!, remainingMs: 30_000 });
  }
  const ask = async (service: string, name: string, request: Message): Promise<Message> => {
    const response = await grpc.call(`${service}/${name}`, `${name}Request`, request);
    const route = `/v3/${service}/${name.replace(service, '')}`.toLowerCase();
    assert.deepEqual(
      await bodyOf(gateway.post(route, toJson(`${name}Request`, request))),
      toJson(`${name}Response`, response),
    );
    return response;
  };
  const page = await ask('KV', 'Range', { ...ALL, limit: 1100 });
  assert.deepEqual([pairsOf(page['kvs']), page['count'], page['more']], [PAIRS.slice(0, 1100), 1200n, true]);
  const reads = await ask('KV', 'Txn', {
    success: [{ request_range: ALL }, { request_range: { ...ALL, sort_order: 2 } }],
  });
  assert.deepEqual(
    reads['responses'].map(({ response_range }: Message) => pairsOf(response_range.kvs)),
    [PAIRS, PAIRS.toReversed()],
  );
  assert.deepEqual((await ask('Lease', 'LeaseTimeToLive', { ID: LEASE, keys: true }))['keys'].map(String), KEYS);
  const [listed, replaced, nested] = (await ask('KV', 'Txn', REWRITE))['responses'];
  assert.deepEqual(
    pairsOf(listed.response_range.kvs),
    KEYS.map((key) => [key, '']),
  );
  assert.deepEqual(pairsOf([replaced.response_put.prev_kv]), [['z', 'old']]);
  assert.deepEqual(pairsOf(nested.response_txn.responses[0].response_delete_range.prev_kvs), PAIRS);
});

test('the HTTP API returns complete results', async (t) => {
  const { request, post } = await filled(t);
  const first = await bodyOf(request('/v1/kv?prefix=k&limit=1100'));
  const second = await bodyOf(request(`/v1/kv?cursor=${first['cursor']}`));
  assert.deepEqual([pairsOf([...first['items'], ...second['items']]), second['count']], [PAIRS, 1200]);
  assert.deepEqual((await bodyOf(request(`/v1/leases/${LEASE}?keys=true`)))['keys'], KEYS);
  const success = [
    { get: { key: 'k', prefix: true, keys_only: true } },
    { put: { key: 'z', value: '', prev: true } },
    { delete: { key: 'k', prefix: true, prev: true } },
  ];
  const [listed, replaced, deleted] = (await bodyOf(post('/v1/txn', { then: success })))['results'];
  assert.deepEqual(
    listed.get.items.map(({ key, value }: Message) => [key, value]),
    KEYS.map((key) => [key, undefined]),
  );
  assert.deepEqual(pairsOf([replaced.put.previous, ...deleted.delete.previous]), [['z', 'old'], ...PAIRS]);
});

test('a long list of leases is complete', async (t) => {
  const { member, call, request } = await startTestEtcd(t);
  const ids = Array.from({ length: 1001 }, (_, n) => BigInt(n + 1));
  for (const id of ids)
    await member.propose({ kind: 'LeaseGrant', id, ttlSeconds: 3600 }, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  assert.deepEqual(
    (await call('Lease/LeaseLeases', 'LeaseLeasesRequest', {}))['leases'],
    ids.map((ID) => ({ ID })),
  );
  assert.deepEqual(
    (await bodyOf(request('/v1/leases')))['leases'],
    ids.map((id) => ({ id: String(id), ttl_seconds: 3600 })),
  );
});

test('stalled readers get the values of their revision, although those are overwritten and others read', async (t) => {
  const etcd = await startTestEtcd(t);
  const writeAll = async (round: number): Promise<string[][]> => {
    const pairs = KEYS.slice(0, 60).map((key, n) => [key, `${round}.${n} `.repeat(12_000)] as const);
    for (const [key, value] of pairs)
      await etcd.member.propose(put(key, value), { ...LONG_TIMEOUT, proposer: BY_MEMBER });
    return pairs.map((pair) => [...pair]);
  };
  const path = '/v1/kv?prefix=k';
  /** Starts a list on each protocol, and returns a function that reads the responses. */
  const startLists = async (): Promise<() => Promise<string[][][]>> => {
    const grpc = etcd.client.open('/etcdserverpb.KV/Range', [
      'etcdserverpb.RangeRequest',
      'etcdserverpb.RangeResponse',
    ]);
    const http2 = etcd.client.session.request({ ':path': path });
    grpc.http2.pause();
    grpc.send(ALL);
    grpc.end();
    const [http1] = await Promise.all([etcd.request(path), once(grpc.http2, 'response'), once(http2, 'response')]);
    return async () => {
      grpc.http2.resume();
      const bodies = await Promise.all([http1.text(), text(http2)]);
      const lists = [(await grpc.ended).replies[0]!['kvs'], ...bodies.map((body) => JSON.parse(body).items)];
      return lists.map(pairsOf);
    };
  };
  const first = await writeAll(1);
  const readFirst = await startLists();
  const second = await writeAll(2);
  const readSecond = await startLists();
  assert.deepEqual(await Promise.all([readSecond(), readFirst()]), [
    [second, second, second],
    [first, first, first],
  ]);
});
