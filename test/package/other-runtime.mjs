/** Runs under Bun and Deno, next to an installed `quorate-client`. It must also exit without being killed. */
import assert from 'node:assert/strict';
import process from 'node:process';
import { collection, createClient, register, withLock } from 'quorate-client';
import { tlsFetch } from 'quorate-client/tls';
import { z } from 'zod';

const { url, batchUrl, deadUrl, secureUrl, tls, otherCa } = JSON.parse(process.env.SETUP);

// Without an idempotency key, a write fails over only if the client knows that it was not sent.
const client = createClient({ endpoints: [deadUrl, url] });
await client.put('a', '1', { idempotencyKey: null });
assert.equal(await withLock(client, 'lock', async () => (await client.get('a')).value), '1');

const batching = createClient({ endpoints: [batchUrl] });
const keys = ['b', 'c:d', '/e', 'é'];
await batching.get('a');
await Promise.all(keys.map((key) => batching.put(key, key)));
assert.deepEqual(await Promise.all(keys.map(async (key) => (await batching.get(key)).value)), keys);

const counts = collection(client, 'counts/', z.number());
const stop = new AbortController();
const changed = Promise.withResolvers();
const live = await counts.live({ signal: stop.signal, onChange: changed.resolve, onError: changed.reject });
await counts.update('a', () => 1, { ttlSeconds: 600 });
await changed.promise;
assert.equal(live.get('a'), 1);
stop.abort();

{
  await using _ = await register(client, 'service', 'here');
  assert.equal((await client.get('service')).value, 'here');
}
assert.equal(await client.get('service'), null);

for (const certificates of [tls, () => tls])
  await createClient({ endpoints: [secureUrl], fetch: tlsFetch(certificates) }).put('a', '1');
await assert.rejects(tlsFetch({ ...tls, ca: otherCa })(`${secureUrl}/livez`));

console.log('passed');
