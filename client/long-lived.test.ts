// @test {"suite": "core"}

/** Tests every long-lived feature against every fault. The README has this table under "Errors and retries". */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../node/http-api/testing/start-test-api.ts';
import { createClient } from './client.ts';
import type { QuorateError } from './errors.ts';
import { acquireLock, tryLock } from './locks/lock.ts';
import { deadEndpoint, FakeMember, failure, type Responder } from './testing/fake-member.ts';
import { joinQueue, longLivedFeatures, type Started } from './testing/long-lived-features.ts';
import { type Link, passOn, refusal, Scenario, track } from './testing/scenario.ts';

type Feature = keyof typeof longLivedFeatures;
const COLUMNS = ['a brief outage', 'an outage beyond the TTL', 'a changed password', 'a restore'] as const;

/** Each cell is `continues`, or the code of the error that ends the feature. */
const TABLE: Record<Feature, readonly [string, string, string, string]> = {
  watch: ['continues', 'continues', 'unauthenticated', 'history_changed'],
  follow: ['continues', 'continues', 'unauthenticated', 'continues'],
  observeLeader: ['continues', 'continues', 'unauthenticated', 'continues'],
  live: ['continues', 'continues', 'unauthenticated', 'continues'],
  register: ['continues', 'continues', 'continues', 'continues'],
  holdLease: ['continues', 'lease_lost', 'lease_lost', 'lease_lost'],
  'a lock holder': ['continues', 'lease_lost', 'lease_lost', 'lease_lost'],
  'a lock waiter': ['continues', 'continues', 'unauthenticated', 'continues'],
  'campaign, as the leader': ['continues', 'lease_lost', 'lease_lost', 'lease_lost'],
  'campaign, as a candidate': ['continues', 'continues', 'unauthenticated', 'continues'],
};

const TTL_MS = 10_000;
/** Shorter than every fault, so that the features must also repeat calls that have timed out. */
const CALL_TIMEOUT_MS = 2_000;

type Page = { readonly status: number; readonly headers?: Record<string, string> };
const BODY = '<p>Back soon</p>';

/** What a client finds at its endpoint. Null refuses the connection. */
const OUTAGES: Record<string, Page | null> = {
  'no connection': null,
  "a proxy's 404": { status: 404 },
  "a proxy's 500": { status: 500 },
  "a proxy's 503": { status: 503 },
  "a proxy's web page": { status: 200, headers: { 'content-type': 'text/html' } },
};

async function serve(t: TestContext, responder: Responder): Promise<string> {
  const server = await FakeMember.start(responder);
  t.after(() => server[Symbol.asyncDispose]());
  return server.url;
}

/** Starts all features, each with its own client. */
async function startAll(t: TestContext, timeoutMs: number = CALL_TIMEOUT_MS) {
  const scenario = await Scenario.start(t);
  const shutdown = new AbortController();
  // A restored cluster starts far below this revision.
  for (let count = 0; count < 10; count++) await scenario.direct.put('earlier', '');
  const start = async (name: Feature) => {
    const retried: QuorateError[] = [];
    const onRetry = (error: QuorateError) => retried.push(error);
    const link = scenario.connect({ user: 'app', password: 'old', timeoutMs, onRetry });
    const signal = AbortSignal.any([shutdown.signal, t.signal]);
    const feature: Started = await longLivedFeatures[name](link.client, signal, scenario.direct);
    t.after(() => void feature.stop?.().catch(() => undefined));
    return { name, link, retried, feature, outcome: track(feature.ended) };
  };
  const rows = await Promise.all((Object.keys(TABLE) as Feature[]).map(start));
  await scenario.pass(1_000);
  const switchTo = (target: Parameters<Link['switchTo']>[0]): void => {
    for (const { link } of rows) link.switchTo(target);
  };
  const assertColumn = async (column: (typeof COLUMNS)[number], direct = scenario.direct): Promise<void> => {
    await scenario.pass(TTL_MS);
    assert.deepEqual(
      Object.fromEntries(rows.map(({ name, outcome }) => [name, outcome().replace('pending', 'continues')])),
      Object.fromEntries(rows.map(({ name }) => [name, TABLE[name][COLUMNS.indexOf(column)]])),
    );
    for (const { name, feature } of rows.filter(({ outcome }) => outcome() === 'pending'))
      await assert.doesNotReject(scenario.passUntil(await feature.provoke(direct)), `${name} has stopped working`);
  };
  return { scenario, rows, shutdown, switchTo, assertColumn };
}

for (const [what, page] of Object.entries(OUTAGES)) {
  test(`all features outlast four seconds of ${what}, and report it to onRetry`, async (t) => {
    const url = await (page === null
      ? deadEndpoint()
      : serve(t, (response) => response.writeHead(page.status, page.headers).end(BODY)));
    const { scenario, rows, switchTo, assertColumn } = await startAll(t);
    switchTo(url);
    await scenario.pass(4_000);
    for (const { name, retried } of rows) assert.ok(retried.length > 0, name);
    switchTo(scenario.api.url);
    await assertColumn('a brief outage');
  });

  test(`${what} beyond the TTL ends only what depends on one lease`, async (t) => {
    const { scenario, rows, switchTo, assertColumn } = await startAll(t);
    // So many requests are expensive over sockets.
    switchTo(page && (() => new Response(BODY, page)));
    await scenario.pass(TTL_MS);
    assert.equal(rows.find(({ name }) => name === 'holdLease')!.outcome(), 'lease_lost');
    // Waiters now request new leases, and `follow` will verify its keys after so long a gap.
    await scenario.pass(6_000);
    await scenario.expireLeases();
    switchTo(scenario.api.url);
    await assertColumn('an outage beyond the TTL');
  });
}

test('a changed password ends everything but a registration', async (t) => {
  const url = await serve(t, failure(401, 'unauthenticated'));
  const { scenario, switchTo, assertColumn } = await startAll(t);
  switchTo(url);
  await scenario.pass(4_000);
  switchTo(scenario.api.url);
  await assertColumn('a changed password');
});

test('a restore ends a watch, and what depends on a lease that the backup lacks', async (t) => {
  const restored = await startTestApi(t);
  restored.member.machine.stopClock();
  const { switchTo, assertColumn } = await startAll(t);
  switchTo(restored.url);
  await assertColumn('a restore', createClient({ endpoints: [restored.url] }));
});

for (const needsLogin of [false, true]) {
  test(`without a quorum, nothing keeps the process alive a TTL after the shutdown${needsLogin ? ', not even a login' : ''}`, async (t) => {
    const url = await serve(t, (response, asked) => {
      const isRejected = needsLogin && asked.path !== '/v3/auth/authenticate';
      (isRejected ? failure(401, 'unauthenticated') : failure(503, 'no_leader'))(response, asked);
    });
    const { scenario, rows, shutdown, switchTo } = await startAll(t, 60_000);
    switchTo(url);
    await scenario.pass(1_000);
    shutdown.abort();
    const stops = rows.map(({ name, feature }) => ({ name, outcome: track(feature.stop?.() ?? Promise.resolve()) }));
    await scenario.pass(5_000);
    for (const { name, outcome } of stops) assert.notEqual(outcome(), 'pending', name);
    // With one endpoint, a login ends at the first failure that no call waits for, which follows a backoff.
    await scenario.pass(TTL_MS - 5_000 + (needsLogin ? 2_100 : 0));
    assert.equal(scenario.clock.nextTimerInMs, Number.POSITIVE_INFINITY);
  });
}

const proxyError = (status: number) => new Response('no route', { status });

for (const status of [404, 500]) {
  test(`at a wrong endpoint that responds with ${status}, every feature and single call fails at once`, async (t) => {
    const scenario = await Scenario.start(t);
    const link = scenario.connect({ onRetry: () => assert.fail('nothing is retried') });
    const { client } = link;
    await client.get('a response does not establish later calls');
    link.intercept = () => proxyError(status);
    const { 'campaign, as the leader': _, ...features } = longLivedFeatures;
    const outcomes = [
      ...Object.values(features).map(async (start) => (await start(client, t.signal, scenario.direct)).ended),
      client.get('a'),
      client.put('a', ''),
      client.keepAlive('1'),
      tryLock(client, 'a'),
    ].map(track);
    await scenario.settle();
    assert.deepEqual(new Set(outcomes.map((outcome) => outcome())), new Set(['invalid_answer']));
  });
}

test('a proxy that never routes watches ends the features that need one', async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  link.intercept = ({ route }, send) => (route === 'GET /v1/watch' ? proxyError(404) : send());
  for (const name of ['watch', 'follow', 'observeLeader', 'live'] as const) {
    const running = longLivedFeatures[name](link.client, t.signal).then(({ ended }) => ended);
    await assert.rejects(scenario.finish(running), { code: 'invalid_answer', status: 404 }, name);
  }
});

test('a proxy that never routes the write of a lock ends a call that already has its lease', async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  link.intercept = ({ route }, send) => (route.startsWith('PUT') ? proxyError(404) : send());
  await assert.rejects(scenario.finish(acquireLock(link.client, 'job')), { code: 'invalid_answer' });
});

for (const [what, respond, code] of [
  ["a member's own 404", () => refusal(404, 'not_found'), 'not_found'],
  ["a member's own 500", () => refusal(500, 'internal'), 'internal'],
  ["a proxy's 403", () => proxyError(403), 'invalid_answer'],
] as const) {
  test(`${what} ends an established watch`, async (t) => {
    const scenario = await Scenario.start(t);
    const link = scenario.connect();
    const { ended } = await longLivedFeatures.watch(link.client, t.signal);
    link.switchTo(respond);
    await assert.rejects(scenario.finish(ended), { code });
  });
}

for (const route of ['GET /v1/kv', 'GET /v1/watch']) {
  test(`after a compaction, follow outlasts a proxy's errors on ${route}`, async (t) => {
    const scenario = await Scenario.start(t);
    const link = scenario.connect({ timeoutMs: CALL_TIMEOUT_MS });
    const { provoke } = await longLivedFeatures.follow(link.client, t.signal);
    await scenario.settle();
    link.switchTo(null);
    await scenario.direct.put('other', '');
    await scenario.direct.compact((await scenario.direct.put('other', '')).revision);
    link.sent.length = 0;
    // The first request is the watch that finds the compaction.
    link.intercept = (request, send) => (link.sent.length > 1 && request.route === route ? proxyError(404) : send());
    link.switchTo(scenario.api.url);
    await scenario.pass(6_000);
    link.intercept = passOn;
    await scenario.passUntil(await provoke(scenario.direct));
  });
}

test('established work fails over from a proxy without a route', async (t) => {
  const scenario = await Scenario.start(t);
  const [first, second] = [scenario.api.url, `${scenario.api.url}/second`];
  let hasRoute = true;
  const proxy: typeof fetch = async (url, init) =>
    hasRoute || (url as string).startsWith(second)
      ? scenario.fetch((url as string).replace(second, first), init)
      : proxyError(404);
  const { lost } = await createClient({ endpoints: [first, second], fetch: proxy }).holdLease(10);
  hasRoute = false;
  await scenario.pass(2 * TTL_MS);
  assert.equal(lost.aborted, false);
});

test("lockOutageTimeoutMs counts a proxy's errors", async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  await joinQueue(scenario.direct, 'job');
  const waiting = acquireLock(link.client, 'job', { lockOutageTimeoutMs: 2_000 });
  await scenario.settle();
  link.switchTo(() => proxyError(404));
  await assert.rejects(scenario.finish(waiting), { code: 'invalid_answer', message: /lockOutageTimeoutMs/ });
});
