/** Concurrent calls travel in batches, while leaders are killed and responses are lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { markAsShareable } from '../../client/calls/shared-fetch.ts';
import { createClient, operation } from '../../client/index.ts';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

const CALLER_COUNT = 24;
const KEYS = ['a', 'b:c', '/d'];
const BATCHES_PER_PHASE = 12;
/** A lost batch makes calls go singly for a while, which would dominate the test's CPU time without pauses. */
const PAUSE_MS = 500;

type Write = { readonly key: string; readonly value: string; readonly revision: number };

test('batched calls are linearizable and applied once', { timeout: 600_000 }, async (t) => {
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  let batchCount = 0;
  let onBatch = (): void => {};
  const losingSome: typeof fetch = async (url, init) => {
    const response = fetch(url, init);
    if (!(url as string).endsWith('/v1/batch')) return response;
    // The other client's batches, and the rest of this one, are still in progress when the first result arrives.
    void response.then(
      () => onBatch(),
      () => undefined,
    );
    if (++batchCount % BATCHES_PER_PHASE !== 0) return response;
    await (await response).bytes();
    throw new Error('the response was lost');
  };
  // Different members serve the clients, so that a stale read would show.
  const clients = [cluster.urls, cluster.urls.toReversed()].map((endpoints) =>
    createClient({ endpoints, fetch: markAsShareable(losingSome), timeoutMs: 60_000 }),
  );

  const writes: Write[] = [];
  const reads: Write[] = [];
  /** The newest revision of each key that a completed call has shown. */
  const newest = new Map<string, number>();
  let isRunning = true;
  const callRepeatedly = async (caller: number): Promise<void> => {
    const client = clients[caller % clients.length]!;
    for (let step = caller; isRunning; step++) {
      const [key, value] = [KEYS[step % KEYS.length]!, `${caller}-${step}`];
      const floor = newest.get(key) ?? 0;
      let revision: number;
      if (step % 4 < 2) {
        const item = await client.get(key);
        revision = item?.modRevision ?? 0;
        if (item !== null) reads.push({ key, value: item.value, revision });
        assert.ok(revision >= floor, `a read of ${key} returned revision ${revision} after ${floor}`);
      } else {
        ({ revision } = await (step % 4 === 2
          ? client.put(key, value)
          : client.txn({ then: [operation.put(key, value)] })));
        writes.push({ key, value, revision });
        assert.ok(revision > floor, `a write of ${key} got revision ${revision} after ${floor}`);
      }
      newest.set(key, Math.max(revision, newest.get(key) ?? 0));
      if (step % 8 === 0) await pace();
    }
  };
  let tick: Promise<void> | null = null;
  const pace = () =>
    (tick ??= setTimeout(PAUSE_MS).then(() => {
      tick = null;
    }));

  const disturb = async (): Promise<void> => {
    const runPhase = async (): Promise<void> => {
      const goal = batchCount + BATCHES_PER_PHASE;
      await until('more batches', () => batchCount > goal || !isRunning, { timeoutMs: 180_000 });
    };
    await runPhase();
    for (const isLast of [false, true]) {
      const leader = await cluster.leader();
      await new Promise<void>((resolve) => {
        onBatch = resolve;
      });
      await cluster.kill(leader);
      if (!isLast) cluster.restart(leader);
      await runPhase();
    }
  };
  const stop = () => {
    isRunning = false;
  };
  const callers = Array.from({ length: CALLER_COUNT }, (_, caller) => callRepeatedly(caller));
  await Promise.all([disturb(), ...callers].map((running) => running.finally(stop)));

  const byRevision = new Map(writes.map((write) => [write.revision, write]));
  assert.equal(byRevision.size, writes.length);
  for (const read of reads) assert.deepEqual(read, byRevision.get(read.revision));
  for (const key of KEYS)
    assert.equal((await clients[0]!.get(key))?.version, writes.filter((write) => write.key === key).length);
});
