import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { FORMAT, INCREMENT_FORMAT } from '../../node/formats/data-formats.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { LONG_TIMEOUT } from '../../node/server/testing/test-cluster.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { until } from '../../test/harness/until.ts';
import { isMarkedLease, randomMarkedLeaseId } from '../api/marked-leases.ts';
import { markAsShareable } from '../calls/shared-fetch.ts';
import { createClient } from '../client.ts';
import { compare, operation } from './transaction.ts';

const MAX = Number.MAX_SAFE_INTEGER;

async function start(t: TestContext) {
  const { url, member } = await startTestApi(t);
  const paths: string[] = [];
  const client = createClient({
    endpoints: [url],
    fetch: markAsShareable((to, init) => {
      paths.push(new URL(to as string).pathname);
      return fetch(to, init);
    }),
  });
  return { client, member, paths };
}

test('an increment is an ordinary put that keeps the lease, and only the first raises the format', async (t) => {
  const { client, member } = await start(t);
  const { id } = await client.grantLease(600);
  await client.put('leased', '5', { lease: id });
  await assert.rejects(client.txn({ then: [operation.increment('a'), operation.delete('a')] }), {
    code: 'duplicate_key',
  });
  assert.equal(member.store.format, FORMAT);
  assert.deepEqual(await client.increment('a'), { revision: 3, value: 1, limited: false, lease: null });
  assert.equal(member.store.format, INCREMENT_FORMAT);
  assert.deepEqual(await client.increment('leased', -7, { ttlSeconds: 5 }), {
    revision: 4,
    value: -2,
    limited: false,
    lease: id,
  });
  const changes = await Array.fromAsync(client.history('leased'));
  assert.deepEqual(
    changes.map(({ type, item }) => [type, item.value, item.lease]),
    [
      ['put', '-2', id],
      ['put', '5', id],
    ],
  );
  assert.equal((await client.leases()).length, 1);
});

test('a request that fails keeps the format, and so the rollback', async (t) => {
  const { client, member } = await start(t);
  await client.txn({ then: [operation.put('text', 'x'), operation.put('high', String(MAX))] });
  await assert.rejects(client.increment('text'), { code: 'not_a_counter' });
  await assert.rejects(client.txn({ then: [operation.increment('high')] }), { code: 'counter_overflow' });
  const steps = [operation.put('a', '', { lease: '7' }), operation.delete('a')];
  await assert.rejects(client.txn({ then: steps.map((step) => ({ txn: { then: [step] } })) }), {
    code: 'lease_not_found',
  });
  assert.equal(member.store.format, FORMAT);
  await client.txn({ then: [operation.increment('a')], else: [operation.increment('text')] });
  assert.equal(member.store.format, INCREMENT_FORMAT);
});

test('another value or an overflow fails, and its transaction changes nothing', async (t) => {
  const { client } = await start(t);
  // Until the format is raised, the log never sees a failing increment.
  await client.increment('a');
  for (const value of ['', 'x', '1\n', ' 1', '01', '+1', '-0', '1.5', '1e3', String(2 ** 53), '1'.repeat(2000)]) {
    await client.put('a', value);
    const then = [
      operation.put('other', ''),
      operation.increment('new', 1, { ttlSeconds: 60 }),
      operation.increment('a'),
    ];
    await assert.rejects(client.txn({ then }), { code: 'not_a_counter', message: /key "a"/ });
  }
  assert.deepEqual([await client.count(), await client.leases()], [1, []]);
  for (const sign of [1, -1]) {
    assert.equal((await client.increment(`${sign}`, sign * MAX)).value, sign * MAX);
    await assert.rejects(client.increment(`${sign}`, sign), { code: 'counter_overflow' });
  }
  for (const [by, options] of [
    [1.5, {}],
    [1, { max: undefined as never }],
    [1, { ttl: 1 } as never],
  ] as const)
    await assert.rejects(client.increment('b', by, options), { code: 'invalid_request' });
});

test('concurrent increments share batches and one lease, and exactly the maximum is admitted', async (t) => {
  const { client, paths } = await start(t);
  await client.increment('announces-batches');
  const limit = { max: 20, ttlSeconds: 600 };
  const responses = await Promise.all(Array.from({ length: 64 }, () => client.increment('a', 1, limit)));
  assert.ok(paths.includes('/v1/batch') && paths.length < 10, paths.join());
  const admitted = responses.filter(({ limited }) => !limited).map(({ value }) => value);
  assert.deepEqual(
    admitted.sort((a, b) => a - b),
    Array.from({ length: 20 }, (_, n) => n + 1),
  );
  const [lease, ...others] = await client.leases();
  assert.ok(isMarkedLease(BigInt(lease!.id)) && others.length === 0);
  assert.equal((await client.get('a'))?.version, 20);
  assert.equal((await client.increment('a', -1, { max: 5 })).value, 19);
});

test('a counter without a lease starts to expire, also at its maximum and in a transaction that reads a range', async (t) => {
  const { client } = await start(t);
  const limit = { max: 3, ttlSeconds: 1 };
  assert.deepEqual(await client.increment('missing', 4, limit), { revision: 1, value: 0, limited: true, lease: null });
  await client.put('stuck', '3');
  const { value, limited, lease } = await client.increment('stuck', 1, limit);
  assert.ok(value === 3 && limited && lease !== null);
  const { results } = await client.txn(
    { if: [compare.absent('b')], then: [operation.increment('b', 2, limit), operation.get('b', { prefix: true })] },
    { idempotencyKey: null },
  );
  assert.ok(results[0]?.kind === 'increment' && results[0].increment.value === 2);
  await until('both counters to expire', async () => (await client.count()) === 0);
});

test('a repeat with the same idempotency key counts once, and grants no lease', async (t) => {
  const { client } = await start(t);
  const options = { ttlSeconds: 600, idempotencyKey: 'mine' };
  assert.deepEqual(await client.increment('a', 2, options), await client.increment('a', 2, options));
  assert.deepEqual([(await client.get('a'))?.value, (await client.leases()).length], ['2', 1]);
});

test('at the lease limit, an open window continues to count, but no new one starts', async (t) => {
  const { client, member } = await start(t);
  await client.increment('open', 1, { ttlSeconds: 600 });
  t.mock.getter(member.store, 'leaseCount', () => MAX);
  assert.equal((await client.increment('open', 1, { ttlSeconds: 600 })).value, 2);
  const increment = {
    kind: 'Increment',
    key: Buffer.from('new'),
    by: 1,
    max: null,
    expiry: { id: randomMarkedLeaseId(), ttlSeconds: 600 },
  } as const;
  await assert.rejects(member.machine.member.propose(increment, { ...LONG_TIMEOUT, proposer: BY_MEMBER }), {
    code: 'overloaded',
  });
});

test('a full quota refuses only the increments that add a key or a digit', async (t) => {
  const { client, member } = await start(t);
  await client.put('q/a', '8');
  const quota = { kind: 'SetLimit', prefix: Buffer.from('q/'), keys: 1, bytes: 4, writesPerSecond: null } as const;
  await member.machine.member.propose(quota, { ...LONG_TIMEOUT, proposer: BY_MEMBER });
  await until('the usage', async () => member.store.usage.prefixes[0]?.usage);
  assert.equal((await client.increment('q/a')).value, 9);
  for (const key of ['q/a', 'q/b']) await assert.rejects(client.increment(key), { code: 'limit_reached' });
});
