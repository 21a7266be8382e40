// @test {"suite": "integration"}

/** Tests that waiting calls make progress after outages and with few connections. The clock is simulated. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { pick, randomFrom } from '../../node/raft/testing/random.ts';
import { seed } from '../../test/seed.ts';
import { createClient } from '../client.ts';
import { campaign } from '../locks/election.ts';
import { acquireLock, type Lock, lockHolder, tryLock, withLock } from '../locks/lock.ts';
import type { ClientOptions } from '../options.ts';
import { mockTime } from '../testing/mock-time.ts';
import { pooledFetch } from '../testing/pooled-fetch.ts';
import { waitMs } from '../wait.ts';

type Fault = (send: () => Promise<Response>, signal: AbortSignal) => Promise<Response>;

const faults = {
  unreachable: () => Promise.reject(new Error('no route')),
  frozen: (send, signal) => waitMs(Number.POSITIVE_INFINITY, signal).then(send),
  leaderless: async () => Response.json({ error: { code: 'no_leader', message: 'no leader' } }, { status: 503 }),
  'losing responses': async (send) => {
    await (await send()).body?.cancel();
    return new Response(null, { status: 502 });
  },
} satisfies Record<string, Fault>;

const STEP_MS = 100;
/** Enough iterations of the event loop for a few requests to the member, which runs in this process. */
const ITERATIONS_PER_STEP = 20;

async function start(t: TestContext, connections: number, options: Partial<ClientOptions> = {}) {
  const { url, member } = await startTestApi(t);
  // The member's clock must not go backward.
  const startMs = performance.now();
  const time = mockTime(t);
  time.advance(Math.ceil(startMs));
  const pooled = pooledFetch(t, connections);
  let fault: Fault | null = null;
  let cut = new AbortController();
  const fetch: typeof globalThis.fetch = (address, init) => {
    const send = () => pooled(address, { ...init, signal: AbortSignal.any([init!.signal!, cut.signal]) });
    return fault === null ? send() : fault(send, init!.signal!);
  };
  const pass = async (durationMs: number): Promise<void> => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += STEP_MS) {
      time.advance(STEP_MS);
      for (let count = 0; count < ITERATIONS_PER_STEP; count++) await setImmediate();
    }
  };
  const eventually = async (what: string, isMet: () => boolean): Promise<void> => {
    for (const endMs = performance.now() + 300_000; !isMet(); await pass(STEP_MS))
      assert.ok(performance.now() < endMs, `never happened: ${what}`);
  };
  const finish = async <T>(call: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => {
      isSettled = true;
    });
    await eventually('the end of a call', () => isSettled);
    return call;
  };
  const outage = async (kind: Fault, durationMs: number): Promise<void> => {
    fault = kind;
    cut.abort();
    cut = new AbortController();
    await pass(durationMs);
    fault = null;
  };
  const client = createClient({ ...options, endpoints: [url], fetch });
  const other = createClient({ endpoints: [url], fetch: pooledFetch(t, 8) });
  return { client, other, member, pass, eventually, finish, outage };
}

const random = randomFrom(seed);

for (const [name, fault] of Object.entries(faults)) {
  const connections = pick(random, [2, 3, 4, 6]);
  // Shorter than the TTL, longer than the TTL, and longer than the timeout of any call.
  const outagesMs = [0, 10_000, 70_000].map((leastMs) => leastMs + random() * 10_000);

  test(`waiting calls outlive a cluster that is ${name}, with ${connections} connections (seed ${seed})`, async (t) => {
    const { client, other, eventually, finish, outage, pass } = await start(t, connections);
    const stop = new AbortController();
    const { signal } = stop;
    const leaders = new Set<Lock>();
    const lead = async (lock: Lock): Promise<void> => {
      assert.equal(leaders.add(lock).size, 1);
      await waitMs(Number.POSITIVE_INFINITY, AbortSignal.any([lock.lost, signal])).catch(() => undefined);
      leaders.delete(lock);
    };
    let followed: number | undefined;
    const follow = async (): Promise<void> => {
      for await (const item of client.follow({ key: 'config', signal })) followed = item?.modRevision;
    };
    // No candidate campaigns twice, and each outage can depose one.
    const candidates = Array.from({ length: outagesMs.length + 1 }, () => campaign(client, 'leader', lead, { signal }));
    const running = Promise.allSettled([follow(), ...candidates]);

    for (const outageMs of outagesMs) {
      const blocker = await finish(acquireLock(other, 'job'));
      const takeTurn = () => withLock(client, 'job', (_, { fence }) => fence);
      const early = [takeTurn(), takeTurn(), takeTurn()];
      await pass(2_000);
      const down = outage(fault, outageMs);
      const turns = Promise.all([...early, takeTurn()]);
      const [{ revision }] = await Promise.all([other.put('config', ''), blocker.unlock(), down]);
      assert.equal(new Set(await finish(turns)).size, 4);
      await eventually('one leader and a current follower', () => leaders.size === 1 && followed === revision);
      assert.equal((await finish(lockHolder(other, 'leader')))?.key, [...leaders][0]?.key);
    }
    stop.abort();
    for (const result of await finish(running))
      if (result.status === 'rejected') assert.equal(result.reason, signal.reason);
  });
}

test('a waiter keeps its place through an outage that its lease survives', async (t) => {
  const { client, other, finish, outage } = await start(t, 4);
  const grant = client.holdLease.bind(client);
  const ended = Promise.withResolvers<void>();
  t.mock.method(client, 'holdLease', async (ttlSeconds: number) => {
    const lease = await grant(ttlSeconds);
    ended.resolve(outage(faults['losing responses'], 130_000));
    return lease;
  });
  const waiting = acquireLock(client, 'job', { ttlSeconds: 3600 });
  await ended.promise;
  assert.equal((await finish(waiting)).fence, 2);
  assert.equal((await finish(other.leases())).length, 1);
});

test('during an outage, tryLock fails and a signal ends a wait', async (t) => {
  const { client, outage } = await start(t, 4);
  await client.get('config');
  const stop = new AbortController();
  setTimeout(() => stop.abort(new Error('enough')), 15_000);
  await Promise.all([
    outage(faults.unreachable, 20_000),
    assert.rejects(tryLock(client, 'job'), { code: 'unreachable' }),
    assert.rejects(acquireLock(client, 'job', { signal: stop.signal }), /enough/),
  ]);
});

for (const [name, code] of [
  ['unreachable', 'unreachable'],
  ['frozen', 'unreachable'],
  ['leaderless', 'no_leader'],
] as const) {
  test(`lockOutageTimeoutMs ends waiting, new and queued calls if the cluster is ${name}`, async (t) => {
    const { client, other, finish, outage, pass } = await start(t, 4, { lockOutageTimeoutMs: 2_000 });
    const ttlSeconds = 3600;
    const blocker = await finish(acquireLock(other, 'job', { ttlSeconds }));
    const expectFailure = (call: Promise<unknown>) => assert.rejects(call, { code, message: /failed for 2000 ms/ });
    const waiting = expectFailure(acquireLock(client, 'job', { ttlSeconds }));
    const unlimited = withLock(client, 'job', () => 'ran', { lockOutageTimeoutMs: Number.POSITIVE_INFINITY });
    await pass(2_000);
    const down = outage(faults[name], 14_000);
    const burst = Array.from({ length: 600 }, () => expectFailure(acquireLock(client, 'free')));
    const failures = Promise.all([waiting, expectFailure(tryLock(client, 'free')), ...burst]);
    await down;
    await finish(Promise.all([failures, blocker.unlock()]));
    assert.equal(await finish(unlimited), 'ran');
  });
}

test('lockOutageTimeoutMs ends no healthy wait, and short outages do not add up', async (t) => {
  const { client, other, finish, outage, pass } = await start(t, 4);
  const blocker = await finish(acquireLock(other, 'job', { ttlSeconds: 3600 }));
  const waiting = withLock(client, 'job', () => 'ran', { lockOutageTimeoutMs: 7_000 });
  for (let count = 0; count < 4; count++) {
    await pass(8_000);
    await outage(faults.unreachable, 4_000);
  }
  await finish(blocker.unlock());
  assert.equal(await finish(waiting), 'ran');
});

for (const connections of [1, 2, 8]) {
  test(`held and awaited locks share two watches, and keep their leases with a pool of ${connections}`, async (t) => {
    const { client, other, member, eventually, finish, pass } = await start(t, connections);
    const acquireAll = () => Promise.all(Array.from({ length: 8 }, (_, at) => acquireLock(client, `shard-${at}`)));
    const locks = await finish(acquireAll());
    const waiting = acquireAll();
    for (let count = 0; count < 45; count++) {
      await pass(1_000);
      assert.ok(member.watchesOpen <= 2, `${member.watchesOpen} watches`);
    }
    assert.equal(locks.filter(({ lost }) => lost.aborted).length, 0);
    await finish(Promise.all(locks.map(({ key }) => other.delete(key))));
    await eventually('all holders notice the deletion', () => locks.every(({ lost }) => lost.aborted));
    await finish(Promise.all((await finish(waiting)).map((lock) => lock.unlock())));
  });
}
