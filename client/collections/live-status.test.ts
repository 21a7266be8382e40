/** Tests the status of live collections and values, and the fallback of `liveValue`. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { createClient } from '../client.ts';
import { passOn, refusal, Scenario } from '../testing/scenario.ts';
import { rejectLogin } from '../testing/switched-link.ts';
import { collection } from './collection.ts';
import { type LiveValue, liveValue } from './live-value.ts';

async function start(t: TestContext) {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  const stop = new AbortController();
  const reports: unknown[] = [];
  const options = {
    signal: AbortSignal.any([t.signal, stop.signal]),
    onConnectionChange: (isConnected: boolean) => reports.push(isConnected ? 'connected' : 'disconnected'),
    onError: ({ code }: { code: string }) => reports.push(code),
  };
  const onChange = (value: number) => reports.push(value);
  return {
    scenario,
    link,
    stop,
    reports,
    put: async (key: string, value: string) => (await scenario.direct.put(key, value)).revision,
    live: () => collection(link.client, 'n/', z.number()).live(options),
    follow: (fallback?: number) =>
      scenario.finish(liveValue(link.client, 'n/a', z.number(), { ...options, onChange, fallback })),
  };
}

for (const feature of ['live', 'follow'] as const) {
  test(`${feature}: the revision confirms a write, unless its value is invalid`, async (t) => {
    const { scenario, put, [feature]: begin } = await start(t);
    const first = await put('n/a', '1');
    const live = await begin();
    assert.deepEqual(live.status, { revision: first, isConnected: true, isValid: true });
    const rewritten = await put('n/a', '1');
    await scenario.passUntil(() => live.status.revision === rewritten);
    for (const key of ['n/a', 'n/a', 'n/b']) await put(key, key === 'n/a' ? 'true' : '1');
    await scenario.settle();
    assert.deepEqual(live.status, { revision: rewritten, isConnected: true, isValid: false });
    const revision = await put('n/a', '2');
    await scenario.passUntil(() => live.status.isValid);
    assert.equal(live.status.revision, revision);
  });

  test(`${feature}: an outage and its end are reported once, and a reconnect is none`, async (t) => {
    const { scenario, link, put, reports, [feature]: begin } = await start(t);
    await put('n/a', '1');
    const live = await begin();
    await scenario.settle();
    link.switchTo(scenario.api.url);
    await scenario.pass(6_000);
    assert.deepEqual(reports, []);
    link.switchTo(null);
    await scenario.pass(40_000);
    assert.deepEqual([reports, live.status.isConnected], [['disconnected'], false]);
    link.switchTo(scenario.api.url);
    await scenario.passUntil(() => live.status.isConnected);
    assert.deepEqual(reports, ['disconnected', 'connected']);
  });
}

test('deleting an invalid value makes a collection valid, and the map still equals a plain one', async (t) => {
  const { scenario, put, live } = await start(t);
  await put('n/a', 'true');
  const values = await live();
  assert.deepEqual(values.status, { revision: 0, isConnected: true, isValid: false });
  const { revision } = await scenario.direct.delete('n/a');
  await scenario.passUntil(() => values.status.isValid);
  assert.deepEqual([values.status.revision, values], [revision, new Map()]);
});

test('reads without a watch are an outage', async (t) => {
  const { scenario, link, live, reports } = await start(t);
  link.intercept = ({ route }, send) => (route === 'GET /v1/watch' ? refusal(503, 'overloaded') : send());
  const values = await live();
  await scenario.pass(40_000);
  link.intercept = passOn;
  await scenario.passUntil(() => values.status.isConnected);
  assert.deepEqual(reports, ['disconnected', 'connected']);
});

test('the end of the updates disconnects, and is no outage', async (t) => {
  for (const end of ['abort', 'failure']) {
    await t.test(end, async (inner) => {
      const { scenario, link, stop, live, reports } = await start(inner);
      const values = await live();
      if (end === 'abort') stop.abort();
      else link.switchTo(rejectLogin);
      await scenario.pass(6_000);
      assert.deepEqual([values.status.isConnected, reports], [false, end === 'abort' ? [] : ['unauthenticated']]);
    });
  }
});

test('a fallback replaces a missing key until the first valid value', async (t) => {
  const { scenario, put, follow, reports } = await start(t);
  const value = await follow(0);
  assert.deepEqual({ ...value }, { current: 0, status: { revision: 0, isConnected: true, isValid: false } });
  await put('n/a', 'true');
  await put('n/a', '1');
  await scenario.direct.delete('n/a');
  await scenario.passUntil(() => reports.length === 3);
  assert.deepEqual([reports, value.current, value.status.isValid], [['invalid_value', 1, 'invalid_value'], 1, false]);
});

for (const [name, outage] of Object.entries({ outage: null, "proxy's 404": () => new Response('', { status: 404 }) })) {
  test(`a fallback outlasts a first read's ${name}, and the value catches up`, async (t) => {
    const { scenario, link, put, follow, reports } = await start(t);
    const revision = await put('n/a', '1');
    link.switchTo(outage);
    await assert.rejects(follow());
    const value = await follow(7);
    assert.deepEqual({ ...value }, { current: 7, status: { revision: 0, isConnected: false, isValid: false } });
    await scenario.pass(25_000);
    link.switchTo(scenario.api.url);
    await scenario.passUntil(() => value.status.isConnected);
    assert.deepEqual({ ...value }, { current: 1, status: { revision, isConnected: true, isValid: true } });
    assert.deepEqual(reports, ['disconnected', 1, 'connected']);
  });
}

test('the callback for an outage at the start can use the value', async (t) => {
  const { scenario, link } = await start(t);
  link.switchTo(null);
  const reports: unknown[] = [];
  const application = async (): Promise<void> => {
    const value: LiveValue<number> = await liveValue(link.client, 'n/a', z.number(), {
      signal: t.signal,
      fallback: 7,
      onConnectionChange: () => reports.push(value.status.isConnected),
      onError: ({ code }) => reports.push(code),
    });
  };
  await scenario.finish(application());
  await scenario.passUntil(() => reports.length > 0);
  assert.deepEqual(reports, [false]);
});

test('a member that crashes during a read is not taken for a rejected certificate', async (t) => {
  const { scenario, put } = await start(t);
  await put('n/a', '1');
  let member: 'Crashing' | 'Down' | 'Up' = 'Crashing';
  const endpoint = scenario.api.url.replace('http:', 'https:');
  const send: typeof fetch = async (url, init) => {
    if (member === 'Up') return fetch((url as string).replace(endpoint, scenario.api.url), init);
    const details = member === 'Down' ? { code: 'ECONNREFUSED' } : { socket: { bytesRead: 0 } };
    member = 'Down';
    throw Object.assign(new Error('no response'), details);
  };
  const client = createClient({ endpoints: [endpoint], fetch: send, timeoutMs: 1_000 });
  const errors: unknown[] = [];
  const options = { signal: t.signal, fallback: 7, onError: (error: unknown) => errors.push(error) };
  const value = await scenario.finish(liveValue(client, 'n/a', z.number(), options));
  member = 'Crashing';
  await scenario.pass(5_000);
  member = 'Up';
  await scenario.passUntil(() => value.current === 1 || errors.length > 0);
  assert.deepEqual(errors, []);
});

test('a fallback hides neither an invalid value nor a wrong password, also after an outage', async (t) => {
  const { scenario, link, put, follow, reports } = await start(t);
  await put('n/a', 'true');
  await assert.rejects(follow(7), { code: 'invalid_value' });
  link.switchTo(rejectLogin);
  await assert.rejects(follow(7), { code: 'unauthenticated' });
  link.switchTo(null);
  await follow(7);
  link.switchTo(rejectLogin);
  await scenario.passUntil(() => reports.includes('unauthenticated'));
  link.switchTo(null);
  const value = await follow(7);
  link.switchTo(scenario.api.url);
  await scenario.passUntil(() => reports.includes('invalid_value'));
  assert.deepEqual([value.current, value.status.isValid], [7, false]);
});
