// @test {"suite": "core"}
/** `quorate revert` reads dense keys as ranges, and all others singly. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { KeyStates } from '../../cli/revert/key-states.ts';
import { createClient } from '../../client/client.ts';
import { operation } from '../../client/keys/transaction.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { runToEnd } from '../guarantees/run-command.ts';

const keyOf = (n: number): string => `k${String(n).padStart(4, '0')}`;
const keysOf = (count: number, step = 1, first = 0) => Array.from({ length: count }, (_, n) => keyOf(first + n * step));

/** @param refusesPage whether the member refuses the n-th page of a range */
async function setUp(t: TestContext, refusesPage = (_n: number): boolean => false) {
  const { url } = await startTestApi(t, { limits: { maxPageBytes: 1000 } });
  const requests = { pages: 0, transactions: 0 };
  const reader = createClient({
    endpoints: [url],
    timeoutMs: 60_000,
    fetch: async (target, init) => {
      const { pathname, searchParams } = new URL(new Request(target).url);
      if (pathname === '/v1/txn') requests.transactions++;
      else if (!searchParams.has('count_only') && refusesPage(++requests.pages))
        return Response.json({ error: { code: 'permission_denied', message: 'denied' } }, { status: 403 });
      return fetch(target, init);
    },
  });
  const client = createClient({ endpoints: [url], timeoutMs: 60_000 });
  const states = new KeyStates(reader);
  return {
    url,
    client,
    requests,
    write: async (keys: readonly string[], value: string | null) => {
      const then = keys.map((key) => (value === null ? operation.delete(key) : operation.put(key, value)));
      return (await client.txn({ then })).revision;
    },
    read: (keys: readonly string[], revision: number) =>
      Array.fromAsync(
        states.read(keys.map((key) => ({ key: Buffer.from(key), revision }))),
        (state) => state && `${state.key}=${state.value}`,
      ),
  };
}

const old = (key: string): string => `${key}=old`;

test('dense keys are read as a range, also if some are missing or lie among others', async (t) => {
  const { write, read, requests } = await setUp(t);
  const stored = keysOf(128, 1, 3).filter((_, n) => n % 7 !== 0);
  const revision = await write(stored, 'old');
  await write(stored, null);
  const wanted = keysOf(140).filter((_, n) => n % 5 !== 1);
  assert.deepEqual(
    await read(wanted, revision),
    wanted.map((key) => (stored.includes(key) ? old(key) : null)),
  );
  assert.equal(requests.transactions, 0);
});

test('keys among many others are read singly', async (t) => {
  const { write, read, requests } = await setUp(t);
  const wanted = keysOf(64, 3);
  const revision = await write(wanted, 'old');
  await write([...keysOf(64, 3, 1), ...keysOf(64, 3, 2)], 'later');
  assert.deepEqual(await read(wanted, revision), wanted.map(old));
  assert.deepEqual(requests, { pages: 0, transactions: 1 });
});

test('keys among large values cost one page, and the following keys try no range', async (t) => {
  const { write, read, requests } = await setUp(t);
  const wanted = keysOf(64, 2);
  await write(keysOf(3, 2, 1), 'x'.repeat(200_000));
  const revision = await write(wanted, 'old');
  for (const _ of [1, 2]) assert.deepEqual(await read(wanted, revision), wanted.map(old));
  assert.deepEqual(requests, { pages: 1, transactions: 2 });
});

test('single reads continue where a range is refused', async (t) => {
  const { write, read, requests } = await setUp(t, (n) => n === 2);
  const wanted = keysOf(128);
  const revision = await write(wanted, 'old');
  for (const _ of [1, 2]) assert.deepEqual(await read(wanted, revision), wanted.map(old));
  assert.deepEqual(requests, { pages: 2, transactions: 2 });
});

test('each key returns to its state before its own first change, also across a gap in the revisions', async (t) => {
  const { url, client, write } = await setUp(t);
  const [even, odd] = [keysOf(64, 2), keysOf(64, 2, 1)];
  await write([...even, ...odd], 'old');
  const first = await write(even, 'mistake');
  await write(odd, 'kept');
  const second = await write(odd, null);
  const flags = ['--prefix', '--yes', `--endpoints=${url}`, '--timeout=60s'];
  const { code, stderr } = await runToEnd(['revert', `${first},${second}`, 'k', ...flags]);
  assert.equal(code, 0, stderr);
  assert.deepEqual(
    await Array.fromAsync(client.range({ prefix: 'k' }), ({ value }) => value),
    even.flatMap(() => ['old', 'kept']),
  );
});
