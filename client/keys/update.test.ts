import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createClient } from '../client.ts';
import { QuorateError } from '../errors.ts';
import { mockTime } from '../testing/mock-time.ts';
import { KeyValue } from './key-value.ts';
import { update } from './update.ts';

const fail = () => assert.fail('update needs only get and put here');
const uncalled = { range: fail, grantLease: fail, revokeLease: fail };

test('concurrent updates of a key back off instead of retrying all at once', async () => {
  const atOnce = 200;
  let revision = 0;
  let value = 0;
  let puts = 0;
  const store = {
    ...uncalled,
    get: async () =>
      new KeyValue('n', String(value), { createRevision: 0, modRevision: revision, version: 1, lease: null }),
    put: async (_key: unknown, next: unknown, { ifRevision }: { ifRevision?: number | undefined }) => {
      puts += 1;
      if (ifRevision !== revision) throw new QuorateError('precondition_failed', 'overtaken');
      value = Number(next);
      revision += 1;
      return { revision };
    },
  };
  await Promise.all(Array.from({ length: atOnce }, () => update(store, 'n', (text) => String(Number(text) + 1), {})));
  assert.equal(value, atOnce);
  assert.ok(puts < atOnce ** 2 / 4, `${puts} puts`);
});

for (const removed of ['etag', 'x-quorate-']) {
  test(`an update keeps the lease behind a proxy that removes ${removed} headers`, async (t) => {
    const endpoints = [(await startTestApi(t)).url];
    const client = createClient({ endpoints });
    const { id: lease } = await client.grantLease(600);
    await client.put('a', 'old', { lease });
    const proxy: typeof fetch = async (...request) => {
      const { body, status, headers } = await fetch(...request);
      return new Response(body, { status, headers: [...headers].filter(([name]) => !name.startsWith(removed)) });
    };
    const updated = await createClient({ endpoints, fetch: proxy }).update('a', (value) => `${value}er`);
    assert.deepEqual([updated?.value, updated?.lease], ['older', lease]);
    assert.deepEqual(await client.get('a'), updated);
  });
}

test('an ETag is not enough, because a write without the lease would detach the key', async () => {
  const updateWith = (rangeStatus: number, headers: Record<string, string>) => {
    const proxy: typeof fetch = async (url, init) => {
      if (!(url as string).includes('/v1/kv/a')) return new Response('1', { status: rangeStatus });
      return init?.method === 'PUT' ? Response.json({ revision: 6 }) : new Response('1', { headers });
    };
    return createClient({ endpoints: ['http://127.0.0.1:1'], fetch: proxy, timeoutMs: 100 }).update('a', () => '2');
  };
  for (const status of [200, 403, 404, 429, 500, 503])
    await assert.rejects(updateWith(status, { etag: '"5"' }), { status });
  await assert.rejects(updateWith(403, { 'content-type': 'application/octet-stream' }), { status: 403 });
});

const changes = { 'endless conflicts': () => 'next', 'a change that hangs': () => new Promise<string>(() => {}) };

for (const [what, change] of Object.entries(changes)) {
  test(`timeoutMs ends an update with ${what}`, async (t) => {
    const time = mockTime(t);
    const deadlinesMs = new Set<number>();
    const get = async (_key: unknown, { timeoutMs }: { timeoutMs?: number | undefined }) => {
      deadlinesMs.add(performance.now() + timeoutMs!);
      return null;
    };
    const put = () => Promise.reject(new QuorateError('precondition_failed', 'overtaken'));
    const outcome = update({ ...uncalled, get, put }, 'n', change, { timeoutMs: 5_000 }).catch((error) => error.code);
    for (await setImmediate(); performance.now() < 5_000; await setImmediate()) time.advance(100);
    assert.equal(await Promise.race([outcome, Promise.resolve('still running')]), 'timeout');
    assert.deepEqual([...deadlinesMs], [5_000]);
  });
}
