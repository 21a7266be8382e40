/** Tests `update` against each change that another client can make between its read and its write. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Client } from '../client.ts';
import { collection } from '../collections/collection.ts';
import { before, type Intercept, refusal, Scenario, silence, track } from '../testing/scenario.ts';

const KEY = 'n/a';
const [PUT, GET, RANGE] = [`PUT /v1/kv/${KEY}`, `GET /v1/kv/${KEY}`, 'GET /v1/kv'];
const increment = (count: unknown): string => String(Number(count) + 1);
const anyValue = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;

async function start(t: TestContext) {
  const scenario = await Scenario.start(t);
  const link = scenario.connect();
  return { scenario, direct: scenario.direct, link, client: link.client };
}

const increments: Record<string, (client: Client) => Promise<unknown>> = {
  update: async (client) => Number((await client.update(KEY, increment))?.value),
  'update with a TTL': async (client) => Number((await client.update(KEY, increment, { ttlSeconds: 60 }))?.value),
  "a collection's update": (client) => collection(client, 'n/', anyValue).update('a', (count) => Number(count) + 1),
};

for (const [name, run] of Object.entries(increments)) {
  test(`${name} loses no concurrent change`, async (t) => {
    const { scenario, direct, link, client } = await start(t);
    const cases: [old: string | null, rival: () => Promise<unknown>, expected: number][] = [
      [null, () => direct.put(KEY, '10'), 11],
      ['5', () => direct.put(KEY, '10'), 11],
      ['5', () => direct.delete(KEY), 1],
      ['5', () => scenario.expireLeases(), 1],
    ];
    for (const [old, rival, expected] of cases) {
      await (old === null ? direct.delete(KEY) : direct.put(KEY, old, { ttlSeconds: 60 }));
      link.intercept = before(PUT, rival);
      assert.equal(await scenario.finish(run(client)), expected, String(rival));
      assert.equal((await direct.get(KEY))?.value, String(expected));
    }
  });
}

test('update keeps the lease, returns the stored key, and leaves no timer', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  assert.deepEqual(await client.update(KEY, increment), await direct.get(KEY));
  assert.deepEqual(
    link.sent.map(({ route }) => route),
    [GET, PUT],
  );
  const { id: lease } = await direct.grantLease(60);
  link.intercept = before(PUT, () => direct.put(KEY, '5', { lease }));
  const updated = await scenario.finish(client.update(KEY, increment, { timeoutMs: 60_000 }));
  assert.deepEqual([updated, updated?.lease], [await direct.get(KEY), lease]);
  assert.equal(scenario.clock.nextTimerInMs, Number.POSITIVE_INFINITY);
});

test('update writes nothing if its function declines, returns no text, or uses up the time', async (t) => {
  const { scenario, direct, client } = await start(t);
  await direct.put(KEY, 'old');
  assert.equal((await client.update(KEY, () => undefined))?.value, 'old');
  await assert.rejects(
    client.update(KEY, () => 5 as never),
    { code: 'invalid_request' },
  );
  const slow = (): string => {
    scenario.clock.block(1_000);
    return 'late';
  };
  await assert.rejects(client.update(KEY, slow, { timeoutMs: 1_000 }), { code: 'timeout' });
  assert.equal((await direct.get(KEY))?.version, 1);
});

test('the pauses between conflicts grow to a second, and a signal or the timeout ends them', async (t) => {
  const { scenario, link, client } = await start(t);
  t.mock.method(Math, 'random', () => 0.5);
  link.intercept = ({ route }) => (route === PUT ? refusal(412, 'precondition_failed') : refusal(404, 'key_not_found'));
  const controller = new AbortController();
  const outcome = track(client.update(KEY, increment, { signal: controller.signal }));
  await scenario.pass(2_100);
  const timesMs = link.sent.filter(({ route }) => route === PUT).map(({ atMs }) => atMs);
  assert.deepEqual(
    timesMs
      .slice(1)
      .map((atMs, at) => atMs - timesMs[at]!)
      .slice(-5),
    [128, 256, 500, 500, 500],
  );
  controller.abort(new Error('stopped'));
  await scenario.settle();
  assert.equal(outcome(), 'Error: stopped');

  const startMs = performance.now();
  await assert.rejects(scenario.finish(client.update(KEY, increment, { timeoutMs: 800 })), { code: 'timeout' });
  assert.ok(performance.now() - startMs < 800, 'a pause that leaves no time is not taken');
});

test("the retries of one client's updates do not conflict with each other", async (t) => {
  const { scenario, direct, link, client } = await start(t);
  t.mock.method(Math, 'random', () => 0);
  await scenario.finish(Promise.all(Array.from({ length: 8 }, () => client.update(KEY, increment))));
  assert.equal((await direct.get(KEY))?.value, '8');
  assert.ok(link.sent.length <= 2 + 7 * 4, `${link.sent.length} requests`);
});

test('a retry reports the error of its read, unless the queue has left it too little time', async (t) => {
  const { scenario, link, client } = await start(t);
  t.mock.method(Math, 'random', () => 0);
  for (const [fail, expected] of [
    [silence, ['unreachable', 'timeout']],
    [() => refusal(403, 'permission_denied'), ['permission_denied', 'permission_denied']],
  ] as const) {
    const startMs = performance.now();
    link.intercept = async (request) => {
      if (performance.now() === startMs)
        return request.route === PUT ? refusal(412, 'precondition_failed') : refusal(404, 'key_not_found');
      if (fail !== silence) scenario.clock.block(performance.now() < startMs + 600 ? 600 : 0);
      return fail(request);
    };
    const outcomes = [600, 1_000].map((timeoutMs) => track(client.update(KEY, increment, { timeoutMs })));
    await scenario.pass(1_000);
    assert.deepEqual(
      outcomes.map((outcome) => outcome()),
      expected,
    );
  }
});

/** A proxy that removes the headers with the key's revision and lease. */
function withoutHeaders(onRange: Intercept): Intercept {
  return async (request, send) => {
    if (request.route === RANGE) return onRange(request, send);
    const response = await send();
    return new Response(await response.text(), {
      status: response.status,
      headers: { 'content-type': 'application/octet-stream' },
    });
  };
}

test('behind a proxy that removes headers, a key that is deleted between the two reads counts as missing', async (t) => {
  const { direct, link, client } = await start(t);
  await direct.put(KEY, '5');
  link.intercept = withoutHeaders(before(RANGE, () => direct.delete(KEY)));
  assert.equal((await client.update(KEY, increment))?.value, '1');
});

test('behind such a proxy, an abort during the second read does not let the function run', async (t) => {
  const { direct, link, client } = await start(t);
  await direct.put(KEY, '5');
  const controller = new AbortController();
  link.intercept = (request) => {
    if (request.route === GET) return new Response('5', { headers: { etag: '"2"' } });
    controller.abort(new Error('stopped'));
    return silence(request);
  };
  await assert.rejects(
    client.update(KEY, () => assert.fail('the call has ended'), { signal: controller.signal }),
    /stopped/,
  );
});
