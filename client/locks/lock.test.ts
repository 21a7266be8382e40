import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { startTestEtcd } from '../../node/etcd/testing/start-test-etcd.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { type Client, createClient } from '../client.ts';
import { deadEndpoint } from '../testing/fake-member.ts';
import { campaign } from './election.ts';
import { acquireLock, lockHolder, tryLock, withLock } from './lock.ts';

async function start(t: TestContext): Promise<Client> {
  return createClient({ endpoints: [(await startTestApi(t)).url] });
}

/** The waiters of another client have keys in the cluster's queue. */
const rivalOf = ({ endpoints }: Client) => createClient({ endpoints });
const holderOf = async (client: Client, name: string) => (await lockHolder(client, name))?.value ?? null;

test('tryLock acquires a free lock, and leaves nothing behind if the lock is held', async (t) => {
  const client = await start(t);
  const lock = await tryLock(client, 'job', { value: 'first' });
  assert.equal(await tryLock(client, 'job', { value: 'second' }), null);
  assert.equal(await holderOf(client, 'job'), 'first');
  assert.equal(await client.count(), 1);
  await lock!.unlock();
  const later = await tryLock(client, 'job');
  assert.ok(later!.fence > lock!.fence);
  await later!.unlock();
  assert.deepEqual(await client.leases(), []);
});

test('exactly one of many concurrent tryLock calls succeeds', async (t) => {
  const client = await start(t);
  const tried = await Promise.all(Array.from({ length: 20 }, () => tryLock(client, 'job')));
  assert.equal(tried.filter((lock) => lock !== null).length, 1);
});

test('unrelated keys and nested locks under the name of a lock do not block it', async (t) => {
  const client = await start(t);
  const { id: lease } = await client.grantLease(60);
  await client.put('jobs/1', 'mine');
  await client.put('jobs/two', 'leased', { lease });
  const below = await acquireLock(client, 'jobs/eu');
  const lock = await acquireLock(client, 'jobs', { value: 'me' });
  assert.equal(await holderOf(client, 'jobs'), 'me');
  await lock.unlock();
  await below.unlock();
  assert.equal(await holderOf(client, 'jobs'), null);
});

test('etcd clients share the same lock queue', async (t) => {
  const etcd = await startTestEtcd(t);
  const client = createClient({ endpoints: [etcd.url] });
  // This ID differs in decimal and hexadecimal.
  await client.grantLease(60, { id: '255' });
  await client.put('job/ff', 'etcd', { lease: '255' });
  assert.equal(await tryLock(client, 'job'), null);
  const waiting = acquireLock(client, 'job', { value: 'ours' });
  await client.revokeLease('255');
  const lock = await waiting;
  assert.equal(await holderOf(client, 'job'), 'ours');
  await lock.unlock();
});

test('await using releases a lock', async (t) => {
  const client = await start(t);
  {
    await using _ = await acquireLock(client, 'job', { value: 'me' });
    assert.equal(await holderOf(client, 'job'), 'me');
  }
  assert.deepEqual([await holderOf(client, 'job'), await client.leases()], [null, []]);
});

test('withLock holds the lock while the job runs', async (t) => {
  const client = await start(t);
  let running = 0;
  const job = async () => {
    assert.equal(++running, 1);
    await client.put('done', 'x');
    running--;
    return 'result';
  };
  const results = await Promise.all([1, 2, 3].map(() => withLock(client, 'job', job)));
  assert.deepEqual(results, ['result', 'result', 'result']);
  const failing = withLock(client, 'job', () => Promise.reject(new Error('failed')));
  await assert.rejects(failing, /failed/);
  assert.equal(await lockHolder(client, 'job'), null);
});

test('a lock can be acquired after an outage longer than its TTL', async (t) => {
  const { url } = await startTestApi(t);
  const now = performance.now.bind(performance);
  let outageMs = 0;
  t.mock.method(performance, 'now', () => now() + outageMs);
  const fetch: typeof globalThis.fetch = async (address, init) => {
    if (outageMs > 0) return globalThis.fetch(address, init);
    outageMs = 15_000;
    return Response.json({ error: { code: 'not_ready', message: 'not yet' } }, { status: 503 });
  };
  assert.equal(await withLock(createClient({ endpoints: [url], fetch }), 'job', () => 'result'), 'result');
});

test('withLock caps the unlock timeout for a long TTL', async (t) => {
  const client = await start(t);
  const revoke = t.mock.method(client, 'revokeLease');
  await withLock(client, 'job', () => 'result', { ttlSeconds: 3600 });
  assert.deepEqual(revoke.mock.calls[0]!.arguments[1], { timeoutMs: 60_000 });
});

test('losing the lock aborts the signal of the job and rejects withLock', async (t) => {
  const client = await start(t);
  const lost = withLock(
    client,
    'job',
    async (signal, { key }) => {
      await client.revokeLease(key.split('/')[1]!);
      await until(() => signal.aborted);
      return 'the job took no notice';
    },
    { ttlSeconds: 1 },
  );
  await assert.rejects(lost, { code: 'lease_lost' });
});

const removals: Readonly<Record<string, (client: Client, key: string) => Promise<unknown>>> = {
  deleted: (client, key) => client.delete(key),
  'detached from its lease': (client, key) => client.put(key, 'edited'),
  'deleted and restored': async (client, key) => {
    await client.delete(key);
    await client.put(key, '', { lease: key.split('/')[1]! }).catch(() => undefined);
  },
};

for (const [what, remove] of Object.entries(removals)) {
  test(`a lock is lost and passes to the next waiter when its key is ${what}`, { timeout: 60_000 }, async (t) => {
    const client = await start(t);
    const first = await acquireLock(client, 'job', { ttlSeconds: 3600 });
    const lost = once(first.lost, 'abort');
    const waiting = acquireLock(rivalOf(client), 'job');
    await until(async () => (await client.count()) === 2);
    await remove(client, first.key);
    const second = await waiting;
    await lost;
    assert.equal(first.lost.reason.code, 'lease_lost');
    await second.unlock();
    await until(async () => (await client.leases()).length === 0);
    assert.equal(second.lost.aborted, false);
  });
}

test('a holder keeps the lock when it changes the value of its key', async (t) => {
  const api = await startTestApi(t);
  const client = createClient({ endpoints: [api.url] });
  const lock = await acquireLock(client, 'job');
  await client.put(lock.key, 'new address', { lease: lock.key.split('/')[1]! });
  await until('the key to be monitored', () => api.member.watchesOpen === 1);
  await lock.unlock();
  await until('the monitoring to end', () => api.member.watchesOpen === 0);
  assert.equal(lock.lost.aborted, false);
});

test('a holder keeps the lock while members refuse its watch, and still notices a deletion', async (t) => {
  const { url } = await startTestApi(t);
  let refusedCount = 0;
  const fetch: typeof globalThis.fetch = async (address, init) => {
    if (!(address as string).includes('/v1/watch')) return globalThis.fetch(address, init);
    refusedCount++;
    const error = { code: 'overloaded', message: 'too many streams' };
    // The delay exceeds the client's timeout, so each call fails at once.
    return Response.json({ error }, { status: 429, headers: { 'retry-after': '61' } });
  };
  const client = createClient({ endpoints: [url], fetch });
  const lock = await acquireLock(client, 'job', { ttlSeconds: 3600 });
  await until('a second attempt to watch', () => refusedCount >= 2);
  assert.equal(lock.lost.aborted, false);
  await client.delete(lock.key);
  await until('the lease to be revoked', async () => (await client.leases()).length === 0);
  assert.equal(lock.lost.reason.code, 'lease_lost');
});

test('a waiter whose key was restored does not get the lock with an outdated fence', async (t) => {
  const client = await start(t);
  const first = await acquireLock(client, 'job');
  const refused = assert.rejects(acquireLock(rivalOf(client), 'job'), { code: 'lease_lost' });
  const { key, lease } = await until(async () =>
    (await client.pages().next()).value!.items.find((item) => item.key !== first.key),
  );
  await client.delete(key);
  await client.put(key, '', { lease: lease! }).catch(() => undefined);
  await first.unlock();
  await refused;
});

test('an unlock that hangs or fails neither holds back nor replaces a result', { timeout: 60_000 }, async (t) => {
  const client = await start(t);
  const revoke = t.mock.method(client, 'revokeLease', () => new Promise(() => undefined));
  const results = [campaign(client, 'a', async () => 'led'), withLock(client, 'b', () => 'done')];
  assert.deepEqual(await Promise.all(results), ['led', 'done']);
  revoke.mock.mockImplementation(() => Promise.reject(new Error('no leader')));
  assert.equal(await campaign(client, 'c', async () => 'led'), 'led');
});

test('a waiter queues again when its lease has ended', async (t) => {
  const client = await start(t);
  const first = await acquireLock(client, 'job');
  const waiting = acquireLock(rivalOf(client), 'job', { ttlSeconds: 3600 });
  const { key, lease } = await until(async () =>
    (await client.pages().next()).value!.items.find((item) => item.key !== first.key),
  );
  await client.revokeLease(lease!);
  await first.unlock();
  const second = await waiting;
  assert.notEqual(second.key, key);
  await second.unlock();
});

test('a poll that is refused affects only the lock that caused the refusal', async (t) => {
  const { url } = await startTestApi(t, { limits: { maxTxnOperations: 2 } });
  const fetch: typeof globalThis.fetch = async (address, init) =>
    typeof init?.body === 'string' && init.body.includes('forbidden/')
      ? Response.json({ error: { code: 'permission_denied', message: 'not allowed' } }, { status: 403 })
      : globalThis.fetch(address, init);
  const client = createClient({ endpoints: [url], fetch });
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'forbidden', 'deleted'];
  const locks = await Promise.all(names.map((name) => acquireLock(client, name, { ttlSeconds: 3600 })));
  await client.delete(locks[7]!.key);
  await until(() => locks[6]!.lost.aborted && locks[7]!.lost.aborted);
  assert.match(locks[6]!.lost.reason.message, /lock 'forbidden': not allowed/);
  assert.equal(locks.filter(({ lost }) => lost.aborted).length, 2);
  await Promise.all(locks.map((lock) => lock.unlock()));
});

test('a burst of waiters queues in the client, where a signal can cancel it', async (t) => {
  const client = await start(t);
  const refusal = Promise.withResolvers<never>();
  const grant = t.mock.method(client, 'holdLease', () => refusal.promise);
  const burst = Array.from({ length: 1000 }, (_, at) => assert.rejects(acquireLock(client, `job-${at}`), /refused/));
  await until(() => grant.mock.callCount() > 0);
  assert.equal(grant.mock.callCount(), 64);
  await assert.rejects(acquireLock(client, 'job', { signal: AbortSignal.timeout(1) }), { name: 'TimeoutError' });
  refusal.reject(new Error('refused'));
  await Promise.all(burst);
  assert.equal(grant.mock.callCount(), 1000);
});

test('the first waiters of a burst get their locks before the last ones get leases', async (t) => {
  const client = await start(t);
  const holdLease = client.holdLease.bind(client);
  let grantCount = 0;
  t.mock.method(client, 'holdLease', async () => {
    if (++grantCount <= 150) return holdLease(3600);
    throw new Error('enough');
  });
  const burst = Array.from({ length: 300 }, (_, at) => acquireLock(client, `shard-${at}`));
  const grantsBeforeFirstLock = await Promise.any(burst).then(() => grantCount);
  await Promise.allSettled(burst.map(async (lock) => (await lock).unlock()));
  assert.ok(grantsBeforeFirstLock < 300, `${grantsBeforeFirstLock} grants`);
});

test("a waiter continues if the clock steps forward while its client's first response is lost", async (t) => {
  const { url } = await startTestApi(t);
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() });
  const lossyFetch = t.mock.fn(fetch);
  lossyFetch.mock.mockImplementationOnce(async (...request) => {
    await fetch(...request);
    t.mock.timers.tick(3_600_000);
    throw new TypeError('fetch failed', { cause: Object.assign(new Error('reset'), { code: 'ECONNRESET' }) });
  });
  const client = createClient({ endpoints: [url], fetch: lossyFetch });
  assert.equal(await withLock(client, 'job', async () => 'done'), 'done');
});

test('a waiter reports an endpoint that has never responded', async (t) => {
  const client = createClient({ endpoints: [await deadEndpoint()], timeoutMs: 1 });
  const grant = t.mock.method(client, 'holdLease');
  grant.mock.mockImplementationOnce(() => assert.fail('the waiter tried again'), 1);
  await assert.rejects(acquireLock(client, 'job'), { code: 'unreachable' });
});
