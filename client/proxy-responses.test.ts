// @test {"suite": "core"}

/** Responses of proxies, CDNs and API gateways that the table in long-lived.test.ts does not have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { longLivedFeatures } from './testing/long-lived-features.ts';
import { passOn, refusal, Scenario, track } from './testing/scenario.ts';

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
