import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { type Client, createClient } from '../client.ts';
import { QuorateError } from '../errors.ts';
import type { ClientOptions } from '../options.ts';
import { mockTime } from '../testing/mock-time.ts';

/** Handles a request such as `PUT /v1/kv/a`. `send` passes it on to the member. */
type Intercept = (request: string, send: () => Promise<Response>, direct: Client) => Promise<Response>;

const READ = 'POST /v1/txn';
const [GRANT, PUT, GET, REVOKE] = ['POST /v1/leases', 'PUT /v1/kv/a', 'GET /v1/kv/a', 'DELETE /v1/leases/'];
const refusal = (status: number, code: string) => Response.json({ error: { code, message: code } }, { status });

async function start(t: TestContext, intercept: Intercept = (_, send) => send(), options: Partial<ClientOptions> = {}) {
  const endpoints = [(await startTestApi(t)).url];
  const direct = createClient({ endpoints });
  const requests: string[] = [];
  const intercepting: typeof fetch = (url, init) => {
    const request = `${init?.method} ${new URL(url as string).pathname.replace(/\d+$/, '')}`;
    requests.push(request);
    return intercept(request, () => fetch(url, init), direct);
  };
  return { client: createClient({ ...options, endpoints, fetch: intercepting }), direct, requests };
}

test('a put with a TTL attaches the key to a lease of its own', async (t) => {
  const { client, direct, requests } = await start(t);
  await direct.put('a', 'old');
  assert.equal((await client.put('a', 'new', { ttlSeconds: 60, prev: true })).previous?.value, 'old');
  assert.deepEqual(await direct.leases(), [{ id: (await direct.get('a'))?.lease, ttl_seconds: 60 }]);
  assert.deepEqual(requests, [READ, GRANT, PUT]);
});

test('invalid arguments are rejected before a lease is granted', async (t) => {
  const { client, requests } = await start(t);
  const mistakes: [() => Promise<unknown>, RegExp][] = [
    [() => client.put('a', 'v', { ttlSeconds: 60, lease: '7' }), /either the option 'ttlSeconds' or 'lease'/],
    [() => client.put('a', 'v', { ttlSeconds: 60, idempotencyKey: 'k'.repeat(250) }), /250 characters.*1 to 249/],
    [() => client.put('a', 'v', { ttlSeconds: 60, idempotencyKey: '' }), /0 characters/],
    [() => client.put('a', 'v', { ttlSeconds: 60, ifAbsnt: true } as object), /unknown option/],
    [() => client.put('', 'v', { ttlSeconds: 60 }), /must not be empty/],
    [() => client.put('a', 'v', { ttlSeconds: 0.5 }), /whole number of seconds/],
    [() => client.update('a', () => 'v', { ttlSeconds: 0 }), /at least 1/],
  ];
  for (const [call, message] of mistakes) await assert.rejects(call(), { code: 'invalid_request', message });
  assert.deepEqual(requests, []);
});

test('a repeated call writes once, and its failure does not delete the first write', async (t) => {
  let isFull = false;
  const { client, direct, requests } = await start(t, async (request, send) =>
    isFull && request === PUT ? refusal(507, 'no_space') : send(),
  );
  const put = (value: string) => client.put('a', value, { ttlSeconds: 60, idempotencyKey: 'k'.repeat(249) });
  assert.deepEqual(await put('v'), await put('v'));
  await assert.rejects(put('other'), { code: 'idempotency_key_reused' });
  isFull = true;
  await assert.rejects(put('v'), { code: 'no_space' });
  assert.equal((await direct.get('a'))?.version, 1);
  assert.equal((await direct.leases()).length, 1);
  assert.deepEqual(new Set(requests), new Set([GRANT, PUT]));
});

test('a certain failure revokes the lease', async (t) => {
  const { client, direct } = await start(t);
  await direct.put('a', 'old');
  await assert.rejects(client.put('a', 'v', { ttlSeconds: 600, ifAbsent: true }), { code: 'precondition_failed' });
  await until(async () => (await direct.leases()).length === 0);
});

test("a failed revocation does not replace the write's error", async (t) => {
  const { client, requests } = await start(t, async (request, send) =>
    request === REVOKE ? refusal(500, 'internal') : send(),
  );
  await assert.rejects(client.put('a', 'v', { ttlSeconds: 60, ifRevision: 9 }), { code: 'precondition_failed' });
  assert.equal(requests.at(-1), REVOKE);
});

const writes = {
  put: (client: Client, options: object) => client.put('a', 'v', { ttlSeconds: 60, ...options }),
  update: (client: Client, options: object) => client.update('a', () => 'v', { ttlSeconds: 60, ...options }),
};

for (const [name, write] of Object.entries(writes)) {
  for (const code of ['internal', 'lease_lost'] as const) {
    test(`${name} keeps a write that may have been applied, after ${code}`, async (t) => {
      const controller = new AbortController();
      const { client, direct, requests } = await start(t, async (request, send) => {
        const response = await send();
        if (request !== PUT) return response;
        if (code === 'internal') return refusal(500, code);
        controller.abort(new QuorateError(code, "a lock's signal"));
        throw controller.signal.reason;
      });
      await assert.rejects(write(client, { signal: controller.signal }), { code });
      assert.equal((await direct.get('a'))?.value, 'v');
      assert.ok(!requests.includes(REVOKE));
    });
  }

  test(`${name} replaces a lease that has expired before the write`, async (t) => {
    const { client, direct, requests } = await start(t, async (request, send) => {
      if (request === PUT && requests.indexOf(PUT) === requests.length - 1)
        await direct.revokeLease((await direct.leases())[0]!.id);
      return send();
    });
    await write(client, {});
    assert.equal((await direct.get('a'))?.lease, (await direct.leases())[0]!.id);
  });
}

for (const [what, write, clientOptions, options] of [
  ["a put's timeoutMs", writes.put, {}, { timeoutMs: 5_000 }],
  ["the client's timeoutMs", writes.put, { timeoutMs: 5_000 }, {}],
  ["an update's timeoutMs", writes.update, {}, { timeoutMs: 5_000 }],
] as const) {
  test(`${what} includes the grant`, async (t) => {
    const slowGrant: Intercept = (request, send) => send().finally(() => time.block(request === GRANT ? 5_000 : 0));
    const { client, requests } = await start(t, slowGrant, clientOptions);
    const time = mockTime(t);
    await assert.rejects(write(client, options), { code: 'timeout' });
    assert.ok(!requests.includes(PUT));
  });
}

test('update sets the TTL only when it creates the key', async (t) => {
  const { client, direct, requests } = await start(t);
  assert.equal(await client.update('a', () => undefined, { ttlSeconds: 60 }), null);
  const created = await client.update('a', () => '1', { ttlSeconds: 60 });
  assert.deepEqual(created, await direct.get('a'));
  assert.equal((await client.update('a', () => '2', { ttlSeconds: 5 }))?.lease, created?.lease);
  await direct.put('a', 'permanent');
  assert.equal((await client.update('a', () => '3', { ttlSeconds: 5 }))?.lease, null);
  assert.deepEqual(requests, [GET, GET, GRANT, PUT, GET, PUT, GET, PUT]);
});

for (const [what, elapsedMs, expected] of [
  ['reuses its lease after a conflict', 29_000, [GET, GRANT, PUT, GET, PUT]],
  ['replaces its lease after half of the TTL', 31_000, [GET, GRANT, PUT, GET, REVOKE, GRANT, PUT]],
] as const) {
  test(`update ${what}`, async (t) => {
    let passedMs = 0;
    const { client, requests } = await start(t, async (request, send) => {
      if (request !== PUT || passedMs > 0) return send();
      passedMs = elapsedMs;
      return refusal(412, 'precondition_failed');
    });
    const startMs = performance.now();
    t.mock.method(performance, 'now', () => startMs + passedMs);
    await writes.update(client, {});
    assert.deepEqual(requests, expected);
  });
}

test('concurrent updates of a new expiring counter leave one lease', async (t) => {
  const { client, direct } = await start(t);
  const increment = () => client.update('a', (count) => String(Number(count) + 1), { ttlSeconds: 600 });
  await Promise.all(Array.from({ length: 10 }, increment));
  await until(async () => (await direct.leases()).length === 1);
  assert.equal((await direct.get('a'))?.value, '10');
});
