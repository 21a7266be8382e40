/** Tests the calls of one client that wait for the same lock. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { ClientOptions } from '../options.ts';
import { joinQueue } from '../testing/long-lived-features.ts';
import { passOn, refusal, Scenario, silence, track } from '../testing/scenario.ts';
import { campaign } from './election.ts';
import { acquireLock, type Lock, tryLock, withLock } from './lock.ts';

/** No renewal is due during a test. */
const LONG = { ttlSeconds: 3600 };

async function start(t: TestContext, options: Partial<ClientOptions> = {}) {
  const scenario = await Scenario.start(t);
  const link = scenario.connect(options);
  return { scenario, direct: scenario.direct, link, client: link.client };
}

test('200 calls run in order with rising fences, and cost at most six requests each', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const order = Array.from({ length: 200 }, (_, at) => at);
  const runs: { at: number; fence: number }[] = [];
  const calls = order.map((at) => withLock(client, 'job', (_, { fence }) => runs.push({ at, fence })));
  await scenario.finish(Promise.all(calls));
  assert.deepEqual(
    runs.map(({ at }) => at),
    order,
  );
  assert.ok(runs.every(({ fence }, at) => at === 0 || fence > runs[at - 1]!.fence));
  assert.ok(link.sent.length <= 6 * 200, `${link.sent.length} requests`);
  assert.deepEqual(await direct.leases(), []);
});

test("another client's waiter goes before the calls that are queued locally", async (t) => {
  const { scenario, direct, client } = await start(t);
  const first = await acquireLock(client, 'job', LONG);
  const local = track(acquireLock(client, 'job', LONG));
  await scenario.settle();
  assert.equal((await direct.leases()).length, 1);
  assert.equal(await tryLock(client, 'job'), null);
  const rivalKey = await joinQueue(direct, 'job');
  await first.unlock();
  await scenario.pass(500);
  assert.equal(local(), 'pending');
  await direct.delete(rivalKey);
  await scenario.passUntil(() => local() === 'resolved');
});

test('the next call joins when the holder has lost the lock, or has called an unlock that hangs', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const first = await acquireLock(client, 'job', LONG);
  const [second, third] = [acquireLock(client, 'job', LONG), track(acquireLock(client, 'job', LONG))];
  await direct.delete(first.key);
  const lock = await scenario.finish(second);
  // This must not end the turn of the second call.
  await first.unlock();
  await scenario.settle();
  assert.equal(await direct.count(), 1);
  link.intercept = (request, send) => (request.route.startsWith('DELETE') ? silence(request) : send());
  track(lock.unlock());
  await scenario.settle();
  assert.deepEqual([await direct.count(), third()], [2, 'pending']);
});

test('a signal or timeoutMs ends a wait at any place in the queue, and never a held lock', async (t) => {
  const { scenario, direct, client } = await start(t);
  const holderKey = await joinQueue(direct, 'job');
  const controller = new AbortController();
  let lock: Lock | undefined;
  const outcomes = [
    acquireLock(client, 'job', { ...LONG, timeoutMs: 2_000 }),
    withLock(client, 'job', () => {}, { timeoutMs: 1_000 }),
    acquireLock(client, 'job', { signal: controller.signal }),
    acquireLock(client, 'job', { ...LONG, timeoutMs: 5_000 }).then((held) => (lock = held)),
    campaign(client, 'job', async () => {}, { timeoutMs: 1 } as object),
  ].map(track);
  const outcomesAfter = (ms: number) => scenario.pass(ms).then(() => outcomes.map((outcome) => outcome()).join());
  assert.equal(await outcomesAfter(999), 'pending,pending,pending,pending,pending');
  controller.abort('stopped');
  assert.equal(await outcomesAfter(1), 'pending,timeout,stopped,pending,pending');
  assert.equal(await outcomesAfter(1_000), 'timeout,timeout,stopped,pending,pending');
  await direct.delete(holderKey);
  assert.equal(await outcomesAfter(4_000), 'timeout,timeout,stopped,resolved,pending');
  assert.equal(lock!.lost.aborted, false);
  await lock!.unlock();
  assert.equal(await outcomesAfter(0), 'timeout,timeout,stopped,resolved,resolved');
  assert.deepEqual([await direct.leases().then(({ length }) => length), scenario.clock.nextTimerInMs], [1, Infinity]);
});

test('timeoutMs also limits tryLock', async (t) => {
  const { scenario, link, client } = await start(t);
  link.intercept = silence;
  const outcome = track(tryLock(client, 'job', { timeoutMs: 1_000 }));
  await scenario.pass(1_000);
  assert.equal(outcome(), 'timeout');
});

test("a call behind its client's holder learns of an outage, and of its end", async (t) => {
  const { scenario, link, client } = await start(t);
  await acquireLock(client, 'job', LONG);
  const [short, long] = [2_000, 20_000].map((lockOutageTimeoutMs) =>
    track(acquireLock(client, 'job', { lockOutageTimeoutMs })),
  );
  await scenario.pass(6_000);
  assert.equal(short!(), 'pending');
  link.intercept = () => refusal(503, 'no_leader');
  await scenario.pass(7_000);
  link.intercept = passOn;
  await scenario.pass(21_000);
  assert.deepEqual([short!(), long!()], ['no_leader', 'pending']);
});

test("a queued call outlasts a proxy's errors, as a waiter in the cluster does", async (t) => {
  const { scenario, link, client } = await start(t);
  const first = await acquireLock(client, 'job', LONG);
  const outcome = track(acquireLock(client, 'job', LONG));
  link.intercept = ({ route }, send) => (route.startsWith('DELETE') ? send() : new Response('', { status: 404 }));
  await first.unlock();
  await scenario.pass(2_000);
  link.intercept = passOn;
  assert.equal(outcome(), 'pending');
  await scenario.passUntil(() => outcome() === 'resolved');
});

test('all queued calls fail together if no endpoint has ever responded', async (t) => {
  const { scenario, link, client } = await start(t, { timeoutMs: 1_000 });
  link.switchTo(null);
  const outcomes = [1, 2, 3].map(() => track(acquireLock(client, 'job')));
  await scenario.passUntil(() => outcomes[0]!() !== 'pending');
  assert.deepEqual(
    outcomes.map((outcome) => outcome()),
    ['unreachable', 'unreachable', 'unreachable'],
  );
  link.switchTo(scenario.api.url);
  await scenario.finish(withLock(client, 'job', () => {}));
});
