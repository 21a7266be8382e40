/** Tests how long each lock call keeps trying. */
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { type TestContext, test } from 'node:test';
import type { Client } from '../client.ts';
import type { ClientOptions } from '../options.ts';
import { joinQueue } from '../testing/long-lived-features.ts';
import { type Intercept, passOn, refusal, Scenario, silence, track } from '../testing/scenario.ts';
import { campaign } from './election.ts';
import { acquireLock, type LockOptions, tryLock, withLock } from './lock.ts';

const POLL = 'POST /v1/txn';
const noLeader: Intercept = () => refusal(503, 'no_leader');
const LIMIT = { lockOutageTimeoutMs: 2_000, ttlSeconds: 3600 };

async function start(t: TestContext, options: Partial<ClientOptions> = {}) {
  const scenario = await Scenario.start(t);
  const link = scenario.connect(options);
  return { scenario, direct: scenario.direct, link, client: link.client };
}

const calls: Record<string, (client: Client, options: LockOptions) => Promise<unknown>> = {
  acquireLock: (client, options) => acquireLock(client, 'job', options).then((lock) => lock.unlock()),
  tryLock: (client, options) => tryLock(client, 'free', options).then((lock) => lock!.unlock()),
  withLock: (client, options) => withLock(client, 'job', () => {}, options),
  campaign: (client, options) => campaign(client, 'job', async () => {}, options),
};

for (const [name, call] of Object.entries(calls)) {
  test(`${name} obeys its signal, and its own lockOutageTimeoutMs before the client's`, async (t) => {
    const { scenario, link, client } = await start(t, { lockOutageTimeoutMs: 2_000, timeoutMs: 5_000 });
    await assert.rejects(call(client, { signal: AbortSignal.abort(new Error('stopped')) }), /stopped/);
    assert.equal(link.sent.length, 0);
    link.intercept = noLeader;
    const controller = new AbortController();
    const [stopped, ...others] = [
      { signal: controller.signal },
      { lockOutageTimeoutMs: 1_000 },
      {},
      { lockOutageTimeoutMs: Number.POSITIVE_INFINITY, signal: t.signal },
    ].map((options) => track(call(client, options)));
    const outcomesAfter = (ms: number) => scenario.pass(ms).then(() => others.map((outcome) => outcome()).join());
    assert.equal(await outcomesAfter(999), 'pending,pending,pending');
    controller.abort(new Error('stopped'));
    assert.equal(await outcomesAfter(1), 'no_leader,pending,pending');
    assert.equal(stopped!(), 'Error: stopped');
    assert.equal(await outcomesAfter(1_000), 'no_leader,no_leader,pending');
    await scenario.pass(10_000);
    link.intercept = passOn;
    assert.equal(await outcomesAfter(4_000), `no_leader,no_leader,${name === 'tryLock' ? 'no_leader' : 'resolved'}`);
    assert.deepEqual(getEventListeners(controller.signal, 'abort'), []);
    assert.equal(scenario.clock.nextTimerInMs, Number.POSITIVE_INFINITY);
  });
}

test('neither the signal nor the limit affects a held lock', async (t) => {
  const { scenario, link, client } = await start(t);
  const controller = new AbortController();
  const { lost } = await acquireLock(client, 'job', { ...LIMIT, signal: controller.signal });
  assert.deepEqual(getEventListeners(controller.signal, 'abort'), []);
  controller.abort();
  link.intercept = noLeader;
  await scenario.pass(10_000);
  assert.equal(lost.aborted, false);
});

test('the limit counts only failures without a success between them, and reports the last one', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  await joinQueue(direct, 'job');
  const failedRoutes = new Set<string>();
  link.intercept = ({ route }, send) => {
    if (failedRoutes.has(route)) return send();
    failedRoutes.add(route);
    return refusal(504, 'timeout');
  };
  const outcome = track(acquireLock(client, 'job', LIMIT));
  await scenario.pass(20_000);
  assert.ok(failedRoutes.has(POLL));
  assert.equal(outcome(), 'pending');
  link.sent.length = 0;
  link.intercept = () => (link.sent.length === 1 ? refusal(504, 'timeout') : refusal(503, 'no_leader'));
  await scenario.passUntil(() => link.sent.length > 0);
  await scenario.pass(1_999);
  assert.equal(outcome(), 'pending');
  // The call then waits a second for the release of its lease.
  await scenario.pass(1_001);
  assert.equal(outcome(), 'no_leader');
});

test('a success ends the count, also if the next response is slow', async (t) => {
  const { scenario, link, client } = await start(t);
  link.intercept = async (request, send) => {
    if (link.sent.length === 1) return noLeader(request, send);
    if (request.route.startsWith('PUT')) await new Promise((resolve) => setTimeout(resolve, 3_000));
    return send();
  };
  await scenario.finish(acquireLock(client, 'job', LIMIT));
});

test('a failure that ends its call also starts the count', async (t) => {
  const { scenario, link, client } = await start(t, { timeoutMs: 1_000 });
  await client.get('any response');
  link.intercept = silence;
  await assert.rejects(scenario.finish(acquireLock(client, 'job', LIMIT)), { code: 'unreachable' });
});

test('calls that are still queued in the client learn of an outage from those ahead', async (t) => {
  const { scenario, link, client } = await start(t);
  link.intercept = noLeader;
  for (let count = 0; count < 64; count++) track(acquireLock(client, `job-${count}`, { signal: t.signal }));
  const queued = track(acquireLock(client, 'job', LIMIT));
  await scenario.pass(2_100);
  assert.equal(queued(), 'no_leader');
});

test("a call's own success is not undone by the failures of another call", async (t) => {
  const { scenario, direct, link, client } = await start(t);
  await joinQueue(direct, 'job');
  const healthy = track(acquireLock(client, 'job', LIMIT));
  await scenario.pass(200);
  link.intercept = (request, send) => (request.route === 'POST /v1/leases' ? noLeader(request, send) : send());
  track(acquireLock(client, 'other', { signal: t.signal }));
  await scenario.pass(4_000);
  assert.equal(healthy(), 'pending');
});

test('a waiter repeats a read that a compaction has interrupted, but not a permanent error', async (t) => {
  const { scenario, link, client } = await start(t);
  for (const [code, expected] of [
    ['permission_denied', 'permission_denied'],
    ['compacted', 'resolved'],
  ] as const) {
    link.intercept = ({ route }, send) => {
      if (route !== 'GET /v1/kv') return send();
      link.intercept = passOn;
      return refusal(400, code);
    };
    const outcome = track(acquireLock(client, 'job'));
    await scenario.pass(1_000);
    assert.equal(outcome(), expected);
  }
});

test('a waiter outlasts an outage only once its client has had a response', async (t) => {
  const { scenario, link, client } = await start(t, { timeoutMs: 10 });
  link.switchTo(null);
  await assert.rejects(scenario.finish(acquireLock(client, 'job')), { code: 'unreachable' });
  link.switchTo(scenario.api.url);
  await client.get('any response');
  t.mock.method(Math, 'random', () => 0.5);
  link.sent.length = 0;
  link.intercept = noLeader;
  const outcome = track(acquireLock(client, 'job'));
  await scenario.pass(2_100);
  assert.equal(link.sent.length, 5, 'it pauses between its calls');
  link.intercept = passOn;
  await scenario.pass(500);
  assert.equal(outcome(), 'resolved');
});

test('a waiter whose lease has ended joins the end of the queue', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  const endings: ((lease: string) => Promise<unknown>)[] = [
    (lease) => direct.revokeLease(lease),
    (lease) => direct.revokeLease(lease).then(() => scenario.pass(4_000)),
  ];
  for (const end of endings) {
    const holderKey = await joinQueue(direct, 'job');
    link.sent.length = 0;
    const outcome = track(withLock(client, 'job', () => {}));
    await scenario.settle();
    const laterKey = await joinQueue(direct, 'job');
    await end(link.sent[1]!.query.get('lease')!);
    await direct.delete(holderKey);
    await scenario.pass(500);
    assert.deepEqual([outcome(), await direct.count()], ['pending', 2]);
    await direct.delete(laterKey);
    await scenario.pass(500);
    assert.equal(outcome(), 'resolved');
  }
});
