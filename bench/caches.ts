/**
 * `npm run bench -- caches`: measures what each of the store's caches saves. A load that suits the cache runs on one store
 * in this process, alternately with and without the cache. The figures exclude Raft and the APIs.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openRocksDbEngine } from '../node/data-directory/rocksdb-engine.ts';
import { encodeItems } from '../node/etcd/proto/page-encoders.ts';
import { FORMAT } from '../node/formats/data-formats.ts';
import { BlockCounts } from '../node/store/engine/block-counts.ts';
import { bootstrapRows } from '../node/store/engine/initial-state.ts';
import type { KnownKeys } from '../node/store/engine/leases/list-keys.ts';
import { THRESHOLDS } from '../node/store/engine/thresholds.ts';
import { AbsentRows } from '../node/store/memory/absent-rows.ts';
import { CountCache } from '../node/store/memory/counts/count-cache.ts';
import { EncodedLists } from '../node/store/memory/encoded-lists.ts';
import { LeaseKeys } from '../node/store/memory/lease-keys.ts';
import { RangeCache } from '../node/store/memory/ranges/range-cache.ts';
import { RecentDeletes } from '../node/store/memory/recent-deletes.ts';
import { ReplacedSizes } from '../node/store/memory/replaced-sizes.ts';
import { SmallLeases } from '../node/store/memory/small-leases.ts';
import { LargeValues } from '../node/store/memory/versions/large-values.ts';
import { VersionCache } from '../node/store/memory/versions/version-cache.ts';
import { Store } from '../node/store/store.ts';
import {
  applyAll,
  del,
  entry,
  INITIAL_MEMBERS,
  pull,
  put,
  range,
  span,
} from '../node/store/testing/store-under-test.ts';
import type { Command, Keys, LeaseId } from '../node/store/types.ts';
import { RecentEvents } from '../node/store/watch/recent-events.ts';
import { markdownTable } from './markdown-table.ts';
import { describeMachine } from './report.ts';

type Case = {
  readonly cache: string;
  readonly load: string;
  readonly operations: number;
  /** Makes every lookup miss, and returns a function that undoes this. */
  readonly disable: (store: Store) => () => void;
  /** @param n a number that is unique in the whole run */
  readonly run: (store: Store, n: number) => Promise<unknown>;
};

const KEYS = 20_000;
const VALUE = 'v'.repeat(256);
const LARGE_VALUE = 'v'.repeat(4000);
const LEASE = 1n;
const key = (n: number): string => `k/${200_000 + n}`;
const LIST = range(key(0), key(100));

const CASES: readonly Case[] = [
  {
    cache: 'version-cache',
    load: 'put on an existing key',
    operations: 500,
    disable: () => override(VersionCache.prototype, 'get', { value: () => undefined }),
    run: (store, n) => apply(store, [put(key(n % KEYS), VALUE)]),
  },
  {
    cache: 'absent-rows',
    load: 'put on a new key',
    operations: 500,
    disable: () => override(AbsentRows.prototype, 'includes', { value: () => false }),
    run: (store, n) => apply(store, [put(`new/${n}`, VALUE)]),
  },
  {
    cache: 'range-cache',
    load: 'list of the same 100 keys',
    operations: 50,
    disable: () => {
      const restores = (['find', 'hold'] as const).map((name) =>
        override(RangeCache.prototype, name, { value: () => null }),
      );
      return () => {
        for (const restore of restores) restore();
      };
    },
    run: (store) => store.reads.range(LIST),
  },
  {
    cache: 'large-values',
    load: 'get of the same 4 KB',
    operations: 200,
    disable: () => override(LargeValues.prototype, 'get', { value: () => null }),
    run: (store) => store.reads.range(range('large')),
  },
  {
    cache: 'encoded-lists',
    load: 'encoded list of the same 100 keys',
    operations: 500,
    disable: () => override(EncodedLists.prototype, 'get', { value: () => null }),
    run: (store) => store.reads.range(LIST, { encode: encodeItems }),
  },
  {
    cache: 'count-cache',
    load: 'list of 2,000 keys at a past revision, in pages of 100',
    operations: 4,
    disable: () => override(CountCache.prototype, 'get', { value: () => null }),
    run: async (store, n) => {
      const revision = store.revision - 1 - (n % 100);
      for (let from = 0; from < 2000; from += 100) {
        await store.reads.range(range(`${key(from - 1)}\0`, key(2000), { limit: 100, revision }));
      }
    },
  },
  {
    cache: 'key-blocks',
    load: 'first count of about 10,000 keys',
    operations: 2,
    disable: () => override(BlockCounts.prototype, 'within', { value: (keys: Keys) => ({ count: 0, parts: [keys] }) }),
    run: (store, n) => store.reads.range(range(key(n % 9000), key(19_000), { countOnly: true })),
  },
  {
    cache: 'small-leases',
    load: 'grant, put and revoke of a lease with one key',
    operations: 200,
    disable: () => override(SmallLeases.prototype, 'keysOf', { value: () => null }),
    run: async (store, n) => {
      const id = LEASE + 1n + BigInt(n);
      await apply(store, [{ kind: 'LeaseGrant', id, ttlSeconds: 60 }]);
      await apply(store, [put(`lock/${n}`, '', { lease: id })]);
      await apply(store, [{ kind: 'LeaseRevoke', id }]);
    },
  },
  {
    cache: 'lease-keys',
    load: "a lease's keys, for the permission check of a keep-alive",
    operations: 200,
    disable: () => {
      const { of } = LeaseKeys.prototype;
      function value(this: LeaseKeys, id: LeaseId): Promise<KnownKeys> {
        this.changed([id]);
        return of.call(this, id);
      }
      return override(LeaseKeys.prototype, 'of', { value });
    },
    run: (store) => store.reads.leaseKeys(LEASE),
  },
  {
    cache: 'recent-events',
    load: 'a range watch that resumes 100 revisions behind',
    operations: 50,
    disable: (store) => override(RecentEvents.prototype, 'firstRevision', { get: () => store.revision + 1 }),
    run: async (store) => {
      const watch = store.watch({
        ...span(key(0), key(1)),
        startRevision: store.revision - 100,
        returnPrevious: false,
      });
      await pull(watch, { through: store.revision });
      watch.close();
    },
  },
  {
    cache: 'recent-deletes',
    load: 'list at a past revision of a range with 5,000 deleted keys',
    operations: 2,
    disable: () => override(RecentDeletes.prototype, 'ofKeysAliveAt', { value: () => null }),
    run: (store) => store.reads.range(range('queue/', 'queue0', { revision: store.revision - 1 })),
  },
  // This case comes last, because it erases the history that others read.
  {
    cache: 'replaced-sizes',
    load: '500 overwrites and their compaction, with a backend quota',
    operations: 2,
    disable: () => override(ReplacedSizes.prototype, 'take', { value: () => null }),
    run: async (store) => {
      await apply(
        store,
        Array.from({ length: 500 }, (_, n) => put(key(n), VALUE)),
      );
      await apply(store, [{ kind: 'Compact', revision: store.revision }]);
      while (await store.background.compactStep(1000));
    },
  },
];

function override<Cache>(prototype: Cache, name: keyof Cache, replacement: PropertyDescriptor): () => void {
  const original = Object.getOwnPropertyDescriptor(prototype, name)!;
  Object.defineProperty(prototype, name, replacement);
  return () => Object.defineProperty(prototype, name, original);
}

export async function measureCaches(rounds: number): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-caches-'));
  const engine = await openRocksDbEngine(directory);
  try {
    await engine.write(bootstrapRows({ clusterId: '1', format: FORMAT, membership: INITIAL_MEMBERS }));
    const store = await Store.open(engine, {
      maxQueuedBytesPerWatch: 1 << 20,
      tracksSize: true,
      replacedSizesBytes: 4 << 20,
      rangeCacheBytes: 0,
    });
    await fill(store);
    await engine.flush();
    const rows: string[][] = [];
    for (const one of CASES) rows.push(await compare(store, one, rounds));
    console.log(`${describeMachine()}, ${rounds} alternating rounds, CPU µs per operation\n`);
    console.log(markdownTable(['Cache', 'Load', 'With', 'Without', 'Lowest ratio of a round'], rows, [0, 1]));
  } finally {
    await engine.close();
    await rm(directory, { recursive: true });
  }
}

async function fill(store: Store): Promise<void> {
  const queue = Array.from({ length: 5000 }, (_, n) => [put(`queue/${n}`, VALUE), del(`queue/${n}`)]).flat();
  const keys = Array.from({ length: KEYS }, (_, n) => put(key(n), VALUE));
  // One key more than a small lease has.
  const leased = Array.from({ length: THRESHOLDS.smallLeases.maxKeys + 1 }, (_, n) =>
    put(`leased/${n}`, VALUE, { lease: LEASE }),
  );
  await apply(store, [{ kind: 'LeaseGrant', id: LEASE, ttlSeconds: 60 }, ...leased]);
  await apply(store, [put('large', LARGE_VALUE), ...queue, ...keys]);
  while (await store.background.indexKeysStep(1000));
  // The range cache gets only this list, or it would hide the other caches.
  store.resizeCache(1 << 20);
  for (let n = 0; n < 2; n += 1) await store.reads.range(LIST);
  while (await store.background.loadCacheStep(1000));
  await store.writeBack();
}

let operationCount = 0;

async function compare(store: Store, one: Case, rounds: number): Promise<string[]> {
  const cpuMicros = async (): Promise<number> => {
    const before = process.cpuUsage();
    for (let n = 0; n < one.operations; n += 1) await one.run(store, operationCount++);
    await store.writeBack();
    const { user, system } = process.cpuUsage(before);
    return (user + system) / one.operations;
  };
  const pairs: { readonly cached: number; readonly uncached: number }[] = [];
  // The first round only warms up.
  for (let round = 0; round <= rounds; round += 1) {
    const cached = await cpuMicros();
    const restore = one.disable(store);
    const uncached = await cpuMicros().finally(restore);
    if (round > 0) pairs.push({ cached, uncached });
  }
  const median = (values: number[]): string => values.sort((a, b) => a - b)[values.length >> 1]!.toFixed(0);
  const lowestRatio = Math.min(...pairs.map(({ cached, uncached }) => uncached / cached));
  return [
    `\`${one.cache}\``,
    one.load,
    median(pairs.map(({ cached }) => cached)),
    median(pairs.map(({ uncached }) => uncached)),
    lowestRatio.toFixed(1),
  ];
}

function apply(store: Store, commands: readonly Command[]): Promise<unknown> {
  const first = store.appliedIndex + 1;
  return applyAll(
    store,
    commands.map((command, n) => entry(first + n, command)),
  );
}
