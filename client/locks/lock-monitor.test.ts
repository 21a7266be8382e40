/** Tests how soon a client notices that a key has left its queue, and which requests that costs. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { TestApiOptions } from '../../node/http-api/testing/start-test-api.ts';
import { joinQueue } from '../testing/long-lived-features.ts';
import { passOn, refusal, Scenario, type Sent, silence, track } from '../testing/scenario.ts';
import { acquireLock } from './lock.ts';

const [POLL, WATCH] = ['POST /v1/txn', 'GET /v1/watch'];
/** No renewal is due during a test. */
const LONG = { ttlSeconds: 3600 };

async function start(t: TestContext, options: TestApiOptions = {}) {
  const scenario = await Scenario.start(t, options);
  const { direct } = scenario;
  const link = scenario.connect();
  const hold = (count: number) =>
    Promise.all(Array.from({ length: count }, (_, at) => acquireLock(link.client, `held-${at}`, LONG)));
  const wait = async (name: string, lockOptions: object = LONG) => {
    const holderKey = await joinQueue(direct, name);
    const outcome = track(acquireLock(link.client, name, lockOptions));
    await scenario.settle();
    return { outcome, free: () => direct.delete(holderKey) };
  };
  /** Returns the polls during the next `durationMs`. */
  const pollsIn = async (durationMs: number): Promise<Sent[]> => {
    link.sent.length = 0;
    await scenario.pass(durationMs);
    return link.sent.filter(({ route }) => route === POLL);
  };
  return { scenario, direct, link, hold, wait, pollsIn, countWatches: () => scenario.api.member.watchesOpen };
}

const countKeys = ({ json }: Sent): number => JSON.parse(json).then.length;

test('a brief lock causes no poll and no watch, and the last unlock ends both', async (t) => {
  const { scenario, link, hold, pollsIn, countWatches } = await start(t);
  const [first, second] = await hold(2);
  assert.deepEqual([await pollsIn(99), countWatches()], [[], 0]);
  await scenario.pass(1);
  await first!.unlock();
  assert.deepEqual([(await pollsIn(1_000)).map(countKeys).at(-1), countWatches()], [1, 1]);
  link.intercept = (request, send) => (request.route === POLL ? silence(request) : send());
  await scenario.passUntil(() => link.sent.at(-1)?.atMs === performance.now());
  await second!.unlock();
  await scenario.passUntil(() => countWatches() === 0);
  assert.equal(scenario.clock.nextTimerInMs, Number.POSITIVE_INFINITY);
});

test('a client has at most two watches, and its holders leave one for a waiter', async (t) => {
  const { scenario, hold, wait, countWatches } = await start(t);
  await hold(3);
  await scenario.pass(500);
  assert.equal(countWatches(), 1);
  const waiters = [await wait('a'), await wait('b'), await wait('c')];
  assert.equal(countWatches(), 2);
  await waiters[0]!.free();
  await scenario.settle();
  assert.equal(waiters[0]!.outcome(), 'resolved', 'the watch needs no time');
  await waiters[1]!.free();
  await scenario.settle();
  assert.equal(waiters[1]!.outcome(), 'resolved', 'the watch has passed to the next waiter');
});

test('a waiter without a watch polls often at first, and once per second later', async (t) => {
  const { scenario, wait, pollsIn } = await start(t);
  const waiters = [await wait('a'), await wait('b'), await wait('c')];
  assert.equal((await pollsIn(200)).length, 10);
  await scenario.pass(10_000);
  assert.equal((await pollsIn(5_000)).length, 5);
  await waiters[2]!.free();
  await scenario.pass(1_000);
  assert.deepEqual(
    waiters.map(({ outcome }) => outcome()),
    ['pending', 'pending', 'resolved'],
  );
});

for (const [ttlSeconds, expectedCount] of [
  [3600, 3],
  [3, 15],
] as const) {
  test(`a watched waiter with a TTL of ${ttlSeconds} seconds polls ${expectedCount} times in 15 seconds`, async (t) => {
    const { scenario, wait, pollsIn } = await start(t);
    await wait('a', { ttlSeconds });
    await scenario.pass(200);
    assert.equal((await pollsIn(15_000)).length, expectedCount);
  });
}

test('many locks are polled once per second, in batches that write no log entry', async (t) => {
  const { scenario, direct, hold, pollsIn } = await start(t);
  const locks = await hold(110);
  await scenario.pass(200);
  const polls = await pollsIn(2_000);
  assert.deepEqual(
    polls.map(countKeys).toSorted((a, b) => a - b),
    [10, 10, 100, 100],
  );
  for (const { init } of polls) assert.ok(!new Headers(init.headers).has('idempotency-key'));
  for (const at of [50, 109]) await direct.delete(locks[at]!.key);
  await scenario.pass(1_000);
  assert.deepEqual(
    locks.filter(({ lost }) => lost.aborted),
    [locks[50], locks[109]],
  );
});

test("polls adopt a member's lower limit on operations, but not after a forbidden key", async (t) => {
  const { scenario, link, hold, pollsIn } = await start(t, { limits: { maxTxnOperations: 3 } });
  const locks = await hold(6);
  await scenario.pass(200);
  assert.deepEqual((await pollsIn(1_000)).map(countKeys), [3, 3]);
  link.intercept = ({ json }, send) => (json.includes('held-4/') ? refusal(403, 'permission_denied') : send());
  await scenario.pass(2_000);
  assert.deepEqual(
    locks.map(({ lost }) => lost.reason?.cause.code),
    [...Array(4), 'permission_denied', undefined],
  );
  assert.deepEqual(
    (await pollsIn(1_000)).map(countKeys).toSorted((a, b) => a - b),
    [2, 3],
  );
});

test('a stalled poll closes the watches for 30 seconds, and no second poll joins it', async (t) => {
  const { scenario, link, wait, pollsIn, countWatches } = await start(t);
  link.intercept = (request, send) => (request.route === POLL ? silence(request) : send());
  await wait('a');
  await scenario.pass(500);
  assert.equal(countWatches(), 1);
  assert.deepEqual([await pollsIn(2_000), countWatches()], [[], 0]);
  link.intercept = passOn;
  await scenario.pass(27_500);
  assert.equal(countWatches(), 0);
  await scenario.pass(2_000);
  assert.equal(countWatches(), 1);
});

test('polls replace a watch that is refused', async (t) => {
  const { scenario, link, wait } = await start(t);
  link.intercept = ({ route }, send) => (route === WATCH ? refusal(403, 'permission_denied') : send());
  const { outcome, free } = await wait('a');
  await scenario.pass(500);
  await free();
  await scenario.pass(200);
  assert.deepEqual([outcome(), link.sent.filter(({ route }) => route === WATCH).length], ['resolved', 1]);
});

test('a watch that fails later is replaced by a poll at once', async (t) => {
  const { scenario, link, wait, pollsIn } = await start(t);
  t.mock.method(Math, 'random', () => 0);
  await wait('a');
  await scenario.pass(200);
  link.intercept = ({ route }, send) => (route === WATCH ? refusal(403, 'permission_denied') : send());
  link.switchTo(scenario.api.url);
  assert.ok((await pollsIn(200)).length > 0);
});

test('polls also shrink if a member finds them too large', async (t) => {
  const { scenario, link, hold, pollsIn } = await start(t);
  link.intercept = (request, send) =>
    request.route === POLL && countKeys(request) > 2 ? refusal(413, 'too_large') : send();
  await hold(4);
  await scenario.pass(200);
  assert.deepEqual((await pollsIn(1_000)).map(countKeys), [2, 2]);
});

test('a poll whose response is lost is retried, so that one failed member does not look like an outage', async (t) => {
  const { scenario, link, wait } = await start(t);
  let pollCount = 0;
  link.intercept = ({ route }, send) => (route === POLL && ++pollCount === 1 ? refusal(504, 'timeout') : send());
  const { outcome } = await wait('a', { ...LONG, lockOutageTimeoutMs: 500 });
  await scenario.pass(1_000);
  assert.deepEqual([pollCount, outcome()], [2, 'pending']);
});
