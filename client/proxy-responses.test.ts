// @test {"suite": "core"}

/** Responses of proxies, CDNs and API gateways that the table in long-lived.test.ts does not have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acquireLock } from './locks/lock.ts';
import { longLivedFeatures } from './testing/long-lived-features.ts';
import { type Intercept, passOn, refusal, Scenario, silence, track } from './testing/scenario.ts';

const TTL_MS = 10_000;
const maintenance = () => Response.json({ status: 'maintenance' });

const OUTAGES: Readonly<Record<string, () => Response>> = {
  "a proxy's 408": () => new Response('idle connection', { status: 408 }),
  "a CDN's 521": () => new Response('the origin is down', { status: 521 }),
  "a gateway's 503 with its own error code": () => refusal(503, 'ServiceUnavailable'),
};

for (const [what, respond] of Object.entries(OUTAGES)) {
  test(`a watch and a lease outlast ${what}`, async (t) => {
    const scenario = await Scenario.start(t);
    const link = scenario.connect();
    const watch = await longLivedFeatures.watch(link.client, t.signal);
    const outcome = track(watch.ended);
    const { lost } = await link.client.holdLease(TTL_MS / 1000);
    link.switchTo(respond);
    await scenario.pass(4_000);
    link.switchTo(scenario.api.url);
    await scenario.pass(TTL_MS);
    assert.deepEqual([outcome(), lost.aborted], ['pending', false]);
    await scenario.passUntil(await watch.provoke(scenario.direct));
  });
}

test("a single call fails at once with a gateway's own error code", async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  link.intercept = () => refusal(503, 'ServiceUnavailable');
  await assert.rejects(scenario.finish(link.client.put('a', '')), { code: 'ServiceUnavailable', status: 503 });
});

test("a proxy's JSON with status 200 neither ends a lease nor renews it", async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  const { lost } = await link.client.holdLease(TTL_MS / 1000);
  link.intercept = maintenance;
  await scenario.pass(4_000);
  link.intercept = passOn;
  await scenario.pass(TTL_MS);
  assert.equal(lost.aborted, false);
  link.intercept = maintenance;
  await scenario.pass(TTL_MS);
  assert.equal(lost.reason?.code, 'lease_lost');
});

test("a lock waiter and its holder outlast a proxy's JSON with status 200", async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  const holder = await longLivedFeatures['a lock holder'](link.client);
  const waiter = await longLivedFeatures['a lock waiter'](link.client, t.signal, scenario.direct);
  const [held, waiting] = [track(holder.ended), track(waiter.ended)];
  await scenario.pass(1_000);
  link.intercept = maintenance;
  await scenario.pass(4_000);
  assert.deepEqual([held(), waiting()], ['pending', 'pending']);
  // The waiter now needs a new lease.
  await scenario.pass(TTL_MS);
  assert.deepEqual([held(), waiting()], ['lease_lost', 'pending']);
  await scenario.expireLeases();
  link.intercept = passOn;
  await scenario.passUntil(await waiter.provoke(scenario.direct));
});

const POLL = 'POST /v1/txn';

for (const [what, respond] of Object.entries({
  ...OUTAGES,
  "a proxy's 404": () => new Response('no route', { status: 404 }),
  "a proxy's JSON": maintenance,
})) {
  test(`a holder loses its lock after a TTL if its renewals pass, but its polls get ${what}`, async (t) => {
    const scenario = await Scenario.start(t);
    const link = scenario.connect();
    link.intercept = ({ route }, send) => (route === POLL ? respond() : send());
    const { lost } = await acquireLock(link.client, 'job');
    await scenario.pass(TTL_MS);
    assert.equal(lost.aborted, false);
    await scenario.pass(TTL_MS / 2);
    assert.equal(lost.reason?.code, 'lease_lost');
    assert.match(lost.reason.message, /could not be checked with POST \/v1\/txn for 10 s/);
  });
}

const badGateway: Intercept = () => new Response(null, { status: 502 });

/** What the polls get in turn, for 0.8 TTLs each. */
const HARMLESS: Readonly<Record<string, readonly Intercept[]>> = {
  'time out after an error of a proxy': [badGateway, silence, silence],
  'succeed between the errors of a proxy': [badGateway, passOn, badGateway],
  "get a member's error between the errors of a proxy": [badGateway, () => refusal(504, 'timeout'), badGateway],
};

for (const [what, phases] of Object.entries(HARMLESS)) {
  test(`a holder keeps its lock if its polls ${what}`, async (t) => {
    const scenario = await Scenario.start(t);
    const link = scenario.connect();
    const { lost } = await acquireLock(link.client, 'job');
    for (const phase of phases) {
      link.intercept = (request, send) => (request.route === POLL ? phase(request, send) : send());
      await scenario.pass(0.8 * TTL_MS);
    }
    assert.equal(lost.aborted, false);
  });
}

test("a new holder does not inherit a proxy's errors from an earlier lock", async (t) => {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  link.intercept = (request, send) => (request.route === POLL ? badGateway(request, send) : send());
  const first = await acquireLock(link.client, 'job');
  await scenario.pass(1_000);
  await first.unlock();
  await scenario.pass(TTL_MS);
  const { lost } = await acquireLock(link.client, 'job');
  await scenario.pass(1_000);
  assert.equal(lost.aborted, false);
});
