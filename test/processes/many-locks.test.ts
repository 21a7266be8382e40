import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { test } from 'node:test';
import { acquireLock, createClient } from '../../client/index.ts';
import { pooledFetch } from '../../client/testing/pooled-fetch.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

// The defaults suit a busy machine. `client/locks/congestion.test.ts` covers a saturated pool with a simulated clock.
const LOCKS = Number(process.env['QUORATE_LOCKS'] ?? 24);
const TTL_SECONDS = Number(process.env['QUORATE_LOCK_TTL_SECONDS'] ?? 30);

test(`${LOCKS} locks survive a failover with a pool of eight connections`, { timeout: 300_000 }, async (t) => {
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  const leader = await cluster.leader();
  const endpoints = [leader.url, ...cluster.urls.filter((url) => url !== leader.url)];
  const client = createClient({ endpoints, fetch: pooledFetch(t, 8) });
  setMaxListeners(0, t.signal);
  const options = { ttlSeconds: TTL_SECONDS, signal: t.signal };
  const locks = await Promise.all(
    Array.from({ length: LOCKS }, (_, at) => acquireLock(client, `shards/${at}`, options)),
  );
  const listLosses = () => locks.filter(({ lost }) => lost.aborted).map(({ lost }) => lost.reason.message);
  assert.deepEqual(listLosses(), []);

  await cluster.kill(leader);
  // When this lease has expired, so has every other lease that was not renewed after the failover.
  const observer = cluster.client();
  await observer.put('marker', '', { lease: (await observer.grantLease(TTL_SECONDS)).id });
  await until('a lease to expire', async () => (await observer.get('marker')) === null, { timeoutMs: 240_000 });
  assert.deepEqual(listLosses(), []);
  assert.equal(await observer.count({ prefix: 'shards/' }), LOCKS);

  await observer.deletePrefix('shards/');
  await until('all holders to notice the deletion', () => listLosses().length === LOCKS);
  await until('their leases to end', async () => (await observer.leases()).length === 0);
});
