/** Tests the promises about retries, conditions and TTLs for every kind of write. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Client } from '../client.ts';
import { collection } from '../collections/collection.ts';
import type { PutOptions, WriteOptions } from '../options.ts';
import { type Intercept, refusal, Scenario, type Sent, silence } from '../testing/scenario.ts';
import { operation } from './transaction.ts';

const anyValue = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;
const values = (client: Client) => collection(client, 'a/', anyValue);
const KEY = 'a/1';
const LEASE = '77';

/** The store has `KEY` at revision 2, and the lease `LEASE`. */
async function start(t: TestContext) {
  const scenario = await Scenario.start(t);
  const { direct } = scenario;
  await direct.put(KEY, '0');
  await direct.grantLease(600, { id: LEASE });
  const link = scenario.connect();
  return { scenario, direct, link, client: link.client };
}

const writes: Record<string, (client: Client, options: WriteOptions) => Promise<unknown>> = {
  put: (client, options) => client.put(KEY, '1', options),
  'put with a TTL': (client, options) => client.put(KEY, '1', { ...options, ttlSeconds: 60 }),
  delete: (client, options) => client.delete(KEY, options),
  deletePrefix: (client, options) => client.deletePrefix('a/', options),
  deleteAll: (client, options) => client.deleteAll(options),
  txn: (client, options) => client.txn({ then: [operation.put(KEY, '1')] }, options),
  grantLease: (client, options) => client.grantLease(60, options),
  revokeLease: (client, options) => client.revokeLease(LEASE, options),
  "a collection's put": (client, options) => values(client).put('1', 1, options),
  "a collection's delete": (client, options) => values(client).delete('1', options),
};

const isRead = ({ init, json }: Sent): boolean => init.method === 'GET' || json.includes('keys_only');

/** Sends every write twice, as a retry after a lost response does. Both must return the same result. */
function losingFirstResponses(): Intercept {
  let lost: string | null = null;
  return async (request, send) => {
    if (isRead(request)) return send();
    const body = await (await send()).text();
    if (lost === null) {
      lost = body;
      throw new Error('the response was lost');
    }
    const isSame = body === lost;
    lost = null;
    return isSame ? new Response(body) : refusal(500, 'the retry was applied again');
  };
}

for (const [name, write] of Object.entries(writes)) {
  test(`${name} is applied once, and obeys idempotencyKey, signal and timeoutMs`, async (t) => {
    const { scenario, link, client } = await start(t);
    await assert.rejects(write(client, { signal: AbortSignal.abort(new Error('stopped')) }), /stopped/);
    assert.equal(link.sent.length, 0);

    link.intercept = silence;
    const startMs = performance.now();
    await assert.rejects(scenario.finish(write(client, { timeoutMs: 700 })), { code: 'unreachable' });
    assert.ok(performance.now() - startMs <= 700);

    link.sent.length = 0;
    link.intercept = (request, send) => (isRead(request) ? send() : refusal(504, 'outcome_unknown'));
    await assert.rejects(scenario.finish(write(client, { idempotencyKey: null })), { code: 'outcome_unknown' });
    assert.equal(
      link.sent.filter((request) => !isRead(request)).length,
      1,
      'without a key, a retry could apply the write twice',
    );

    link.intercept = losingFirstResponses();
    const result = await scenario.finish(write(client, { idempotencyKey: 'mine' }));
    assert.deepEqual(await scenario.finish(write(client, { idempotencyKey: 'mine' })), result);
    await scenario.direct.put(KEY, '0');
    await scenario.direct.grantLease(600, { id: LEASE }).catch(() => undefined);
    await scenario.finish(write(client, {}));
  });
}

test('a transaction without writes has no idempotency key, and is retried like any read', async (t) => {
  const { scenario, link, client } = await start(t);
  const get = operation.get(KEY);
  const keysSent = () => link.sent.splice(0).map(({ init }) => new Headers(init.headers).get('idempotency-key'));
  for (const idempotencyKey of [undefined, null, 'mine']) {
    link.intercept = (_, send) => (link.sent.length === 1 ? refusal(504, 'timeout') : send());
    await scenario.finish(client.txn({ then: [get], else: [{ txn: { then: [get] } }] }, { idempotencyKey }));
    assert.deepEqual(keysSent(), [null, null]);
  }
  link.intercept = () => (link.sent.length === 1 ? refusal(504, 'timeout') : refusal(403, 'permission_denied'));
  await assert.rejects(scenario.finish(client.txn({ then: [get] })), { code: 'permission_denied' });
  keysSent();

  link.intercept = (_, send) => send();
  await client.txn({ then: [get], else: [{ txn: { else: [operation.delete(KEY)] } }] }, { idempotencyKey: 'mine' });
  assert.deepEqual(keysSent(), ['mine']);
});

test('a transaction repeats a read at the revision that its get names', async (t) => {
  const { client } = await start(t);
  const { revision } = await client.put(KEY, 'first');
  await client.put(KEY, 'second');
  const [result] = (await client.txn({ then: [operation.get(KEY, { revision })] })).results;
  assert.equal(result?.kind === 'get' && result.get.items[0]?.value, 'first');
});

test('an update whose response was lost counts once', async (t) => {
  const { scenario, direct, link, client } = await start(t);
  link.intercept = losingFirstResponses();
  await scenario.finish(client.update(KEY, (count) => String(Number(count) + 1)));
  assert.equal((await direct.get(KEY))?.value, '1');
});

const conditionalWrites: Record<string, (client: Client, options: PutOptions) => Promise<unknown>> = {
  put: writes['put']!,
  'put with a TTL': writes['put with a TTL']!,
  "a collection's put": writes["a collection's put"]!,
  delete: writes['delete']!,
  "a collection's delete": writes["a collection's delete"]!,
};

for (const [name, write] of Object.entries(conditionalWrites)) {
  test(`${name} takes effect only if its condition holds`, async (t) => {
    const { direct, client } = await start(t);
    const unmet: PutOptions[] = [{ ifRevision: 1 }, { ifRevision: 3 }, { ifRevision: 0 }];
    if (name.includes('put')) unmet.push({ ifAbsent: true });
    for (const condition of unmet) await assert.rejects(write(client, condition), { code: 'precondition_failed' });
    assert.equal((await direct.get(KEY))?.modRevision, 2);
    await write(client, { ifRevision: 2 });
    assert.notEqual((await direct.get(KEY))?.modRevision, 2);
    if (name.includes('put')) await write(client, { ifAbsent: false });
  });
}

test('a write returns the previous values only on request', async (t) => {
  const { direct, client } = await start(t);
  for (const prev of [true, false, undefined]) {
    const expected = prev ? ['old'] : [];
    for (const write of [
      () => client.put(KEY, 'new', { prev }),
      () => client.delete(KEY, { prev }),
      () => client.deletePrefix('a/', { prev }),
    ]) {
      await direct.put(KEY, 'old');
      const { previous } = await write();
      assert.deepEqual(
        [previous ?? []].flat().map(({ value }) => value),
        expected,
        String(write),
      );
    }
  }
});

const expiringWrites: Record<string, (client: Client) => Promise<unknown>> = {
  put: (client) => client.put('new', 'v', { ttlSeconds: 60, timeoutMs: 1_000 }),
  update: (client) => client.update('new', () => 'v', { ttlSeconds: 60, timeoutMs: 1_000 }),
};

const doubts: Record<string, () => Response> = {
  timeout: () => refusal(504, 'timeout'),
  outcome_unknown: () => refusal(504, 'outcome_unknown'),
  internal: () => refusal(500, 'internal'),
  invalid_answer: () => new Response('no route', { status: 404 }),
  unreachable: () => {
    throw new Error('the connection broke');
  },
};

for (const [name, write] of Object.entries(expiringWrites)) {
  test(`${name} with a TTL keeps its lease after every error that leaves the outcome unknown`, async (t) => {
    const { scenario, direct, link, client } = await start(t);
    for (const [code, fail] of Object.entries(doubts)) {
      link.intercept = ({ route }, send) => (route.startsWith('PUT') ? send().then(fail) : send());
      await assert.rejects(scenario.finish(write(client)), { code });
      await scenario.pass(1_000);
      assert.equal((await direct.delete('new')).deleted, 1, code);
    }
  });
}

test('a put replaces or removes the TTL', async (t) => {
  const { direct, client } = await start(t);
  const readTtl = async () => {
    const { lease } = (await direct.get(KEY))!;
    return (await direct.leases()).find(({ id }) => id === lease)?.ttl_seconds;
  };
  for (const [options, expected] of [
    [{ ttlSeconds: 60 }, 60],
    [{ ttlSeconds: 30 }, 30],
    [{ lease: LEASE }, 600],
    [{}, undefined],
  ] as const) {
    await client.put(KEY, '', options);
    assert.equal(await readTtl(), expected);
  }
});

test('a put whose leases keep expiring gives up, at once if it has an idempotency key', async (t) => {
  const { scenario, link, client } = await start(t);
  link.intercept = ({ route }, send) => (route.startsWith('PUT') ? scenario.expireLeases().then(send) : send());
  for (const [idempotencyKey, grantCount] of [
    [undefined, 3],
    ['mine', 1],
  ] as const) {
    link.sent.length = 0;
    await assert.rejects(client.put(KEY, '', { ttlSeconds: 60, idempotencyKey }), { code: 'lease_not_found' });
    assert.deepEqual(
      link.sent.filter((request) => !isRead(request)).map(({ init }) => init.method),
      Array(grantCount).fill(['POST', 'PUT']).flat(),
    );
  }
});

test('a put with a TTL is not repeated after a certain failure, and its signal also covers the write', async (t) => {
  const { scenario, link, client } = await start(t);
  await assert.rejects(client.put(KEY, '', { ttlSeconds: 60, ifAbsent: true }), { code: 'precondition_failed' });
  assert.deepEqual(
    link.sent.map(({ init }) => init.method),
    ['POST', 'PUT', 'DELETE'],
  );
  const controller = new AbortController();
  link.intercept = (request, send) => {
    if (!request.route.startsWith('PUT')) return send();
    controller.abort(new Error('stopped'));
    return silence(request);
  };
  await assert.rejects(scenario.finish(client.put(KEY, '', { ttlSeconds: 60, signal: controller.signal })), /stopped/);
});
