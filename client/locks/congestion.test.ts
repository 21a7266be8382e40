/** Tests that leases survive a saturated connection pool. The clock, the pool and the cluster are simulated. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createClient } from '../client.ts';
import type { HeldLease } from '../leases/lease.ts';
import { mockTime } from '../testing/mock-time.ts';
import { tryLock } from './lock.ts';

/** Eight connections complete 200 requests per second. */
const CONNECTIONS = 8;
const ROUND_TRIP_MS = 40;
const HOLDER = { key: 'job/1', lease: '1', create_revision: 2, mod_revision: 2, version: 1 };

function start(t: TestContext) {
  const time = mockTime(t);
  const pool = new Set<() => void>();
  const fetch: typeof globalThis.fetch = (_, init) =>
    new Promise((resolve, reject) => {
      // This body suits every request. A real `Response` would double the cost of the tests.
      const json = async () => ({
        revision: 2,
        id: '1',
        ttl_seconds: 0,
        items: [HOLDER],
        ...JSON.parse(init!.body as string),
      });
      const respond = () => resolve({ ok: true, headers: new Headers(), json } as Response);
      pool.add(respond);
      init!.signal!.addEventListener('abort', () => {
        pool.delete(respond);
        reject(init!.signal!.reason);
      });
    });
  const client = createClient({ endpoints: ['http://a.invalid', 'http://b.invalid', 'http://c.invalid'], fetch });
  const pass = async (durationMs: number, connections = CONNECTIONS): Promise<void> => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += ROUND_TRIP_MS) {
      const sent = [...pool].slice(0, connections);
      time.advance(ROUND_TRIP_MS);
      for (const respond of sent) if (pool.delete(respond)) respond();
      await setImmediate();
    }
  };
  const hold = async (count: number, ttlSeconds: number): Promise<HeldLease[]> => {
    const leases = Array.from({ length: count }, () => client.holdLease(ttlSeconds));
    await pass(ROUND_TRIP_MS * Math.ceil(count / 16), 16);
    return Promise.all(leases);
  };
  return { client, hold, pass, freeze: (durationMs: number) => pass(durationMs, 0) };
}

const countLost = (leases: HeldLease[]) => leases.filter(({ lost }) => lost.aborted).length;

test('1,000 leases survive a failover, although the pool cannot renew them on schedule', async (t) => {
  const { hold, pass, freeze } = start(t);
  const leases = await hold(1_000, 10);
  await pass(6_000);
  await freeze(3_000);
  await pass(11_000);
  assert.equal(countLost(leases), 0);
});

test('a lease is lost on time while its renewal is queued', async (t) => {
  const { hold, freeze } = start(t);
  const leases = await hold(160, 3);
  await freeze(3_000 + ROUND_TRIP_MS);
  assert.equal(countLost(leases), 160);
});

test('a lease survives a burst of releases', async (t) => {
  const { hold, pass } = start(t);
  const others = await hold(700, 3600);
  const leases = await hold(1, 3);
  await Promise.all([...others.map((lease) => lease.release()), pass(4_000)]);
  assert.equal(countLost(leases), 0);
});

test('a lease survives a burst of tryLock calls', async (t) => {
  const { client, hold, pass } = start(t);
  const leases = await hold(1, 3);
  await Promise.all([...Array.from({ length: 700 }, () => tryLock(client, 'job')), pass(4_000)]);
  assert.equal(countLost(leases), 0);
});

test('during an outage, queued calls do not wait for one timeout after another', async (t) => {
  const { client, hold, freeze } = start(t);
  const [urgent, ...others] = await hold(200, 3600);
  let failedCount = 0;
  const calls = others.flatMap((lease) => [lease.release(), tryLock(client, 'job')]);
  for (const call of [...calls, urgent!.release({ timeoutMs: 500 })]) call.catch(() => failedCount++);
  await freeze(600);
  assert.equal(failedCount, 1);
  await freeze(31_000);
  assert.equal(failedCount, calls.length + 1);
});
