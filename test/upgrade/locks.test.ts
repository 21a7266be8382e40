/** Runs this client's locks against the last release's member, in the same queues as that release's client. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import * as present from '../../client/index.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { programOf, releasedTree } from './released-tree.ts';

/** More locks than watches, so that the client must poll. */
const NAMES = ['a', 'b', 'c', 'd', 'e'];

test(`locks work with the member and the client of ${lastRelease.version}`, { timeout: 600_000 }, async (t) => {
  const tree = await releasedTree(lastRelease);
  const released: typeof present = await import(join(tree, 'client/index.ts'));
  const cluster = await LocalCluster.form(1, [], programOf(tree));
  t.after(() => cluster.remove());
  const client = cluster.client();
  const releasedClient = released.createClient({ endpoints: cluster.urls });
  const options = { ttlSeconds: 3600, signal: t.signal };
  const polls = t.mock.method(client, 'txn');
  const waitForPolls = async (): Promise<void> => {
    polls.mock.resetCalls();
    await until(() => polls.mock.callCount() >= 3);
  };

  const earlier = await Promise.all(NAMES.map((name) => released.acquireLock(releasedClient, name, options)));
  const locks: present.Lock[] = [];
  const waiting = NAMES.map(async (name) => locks.push(await present.acquireLock(client, name, options)));
  await waitForPolls();
  assert.equal(locks.length, 0);
  await Promise.all([...waiting, ...earlier.map((lock) => lock.unlock())]);

  await waitForPolls();
  assert.ok(locks.every(({ lost }) => !lost.aborted));
  for (const { key } of locks) await client.delete(key);
  await until('all holders to notice the deletion', () => locks.every(({ lost }) => lost.aborted));
  await until('their leases to end', async () => (await client.leases()).length === 0);

  for (const key of ['a/1', 'a/2', 'a/3']) await client.put(key, 'data');
  const keys = await Array.fromAsync(client.range({ prefix: 'a/', first: 2, pageSize: 1 }), ({ key }) => key);
  assert.deepEqual(keys, ['a/1', 'a/2']);
  const holders = ['x', 'y', 'z'].map((value) =>
    present.withLock(client, 'a', async () => (await present.lockHolder(client, 'a'))?.value, { value }),
  );
  assert.deepEqual(await Promise.all(holders), ['x', 'y', 'z']);
});
