// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { StoreError } from '../commands/errors.ts';
import { rangeOf } from '../commands/range-of.ts';
import type { Row } from '../engine/engine.ts';
import { Store, type StoreOptions } from '../store.ts';
import { anyKeys, cacheOptions, keyCommands, rangesAt, watches } from '../testing/arbitraries.ts';
import { MemoryEngine } from '../testing/memory-engine.ts';
import { Model } from '../testing/model.ts';
import { applyAll, bootstrappedEngine, entry, pull, put, STORE_OPTIONS } from '../testing/store-under-test.ts';
import type { Command, Range, RangeResult, Txn, WatchBatch, WatchOptions } from '../types.ts';

/** An engine whose reads and writes are timed and ordered by the scheduler. */
class SlowEngine extends MemoryEngine {
  readonly #slow: <T>(act: () => Promise<T>) => Promise<T>;

  constructor(slow: <T>(act: () => Promise<T>) => Promise<T>) {
    super();
    this.#slow = slow;
    this.beforeWrite = () => slow(async () => {});
  }

  override get(...wanted: Parameters<MemoryEngine['get']>): Promise<Buffer | null> {
    return this.#slow(() => super.get(...wanted));
  }

  override scan(...wanted: Parameters<MemoryEngine['scan']>): Promise<Row[]> {
    return this.#slow(() => super.scan(...wanted));
  }

  override async *pages(...wanted: Parameters<MemoryEngine['pages']>): AsyncGenerator<Row[], void, undefined> {
    for await (const page of super.pages(...wanted)) yield await this.#slow(async () => page);
  }

  override getMany(...wanted: Parameters<MemoryEngine['getMany']>): Promise<(Buffer | null)[]> {
    return this.#slow(() => super.getMany(...wanted));
  }
}

async function openSlowly(
  scheduler: fc.Scheduler,
  options: StoreOptions,
): Promise<{ engine: SlowEngine; store: Store }> {
  const engine = new SlowEngine(async (act) => {
    await scheduler.schedule(Promise.resolve());
    return act();
  });
  const rows = (await bootstrappedEngine()).rows.map(({ key, value }) => ({ kind: 'Put' as const, key, value }));
  await scheduler.waitFor(engine.write(rows));
  return { engine, store: await scheduler.waitFor(Store.open(engine, options)) };
}

/** With few held events, most range deletes create range tombstones, which are converted in the background. */
const storeOptions = fc
  .tuple(fc.constantFrom(1, 2, 1000), cacheOptions)
  .map(([maxHeldEvents, cache]) => ({ ...STORE_OPTIONS, maxHeldEvents, ...cache }));

async function loading(store: Store): Promise<void> {
  while (await store.background.loadCacheStep(2));
}

/** Converts range tombstones while a write runs. */
async function settling(scheduler: fc.Scheduler, store: Store, write: Promise<void>): Promise<void> {
  let isWriting = true;
  const written = write.finally(() => {
    isWriting = false;
  });
  while (isWriting || !store.isSettled) {
    await scheduler.schedule(Promise.resolve());
    await store.background.settleStep(2);
  }
  await written;
}

type Round = { readonly ranges: readonly Range[]; readonly batches: readonly (readonly Command[])[] };

const ALL_KEYS = ['a', 'ab', 'b', 'ba', 'bb', 'bc', 'c'];

/** Reads that the caches can serve: unfiltered and in key order. */
const plainRanges = fc
  .tuple(anyKeys, fc.constantFrom(null, null, 1, 2, 5), fc.constantFrom(undefined, undefined, 1, 1500), fc.boolean())
  .map(([keys, limit, maxBytes, keysOnly]) => ({
    ...rangeOf(keys),
    limit,
    keysOnly,
    ...(maxBytes === undefined ? {} : { maxBytes }),
  }));

const commands = keyCommands.filter(({ kind }) => kind !== 'Compact');
const rounds: fc.Arbitrary<Round[]> = fc.array(
  fc.record({
    ranges: fc.array(fc.oneof(plainRanges, rangesAt(fc.constant(0))), { minLength: 1, maxLength: 6 }),
    batches: fc.array(fc.array(commands, { minLength: 1, maxLength: 4 }), { maxLength: 4 }),
  }),
  { minLength: 1, maxLength: 6 },
);

test('reads concurrent with writes match the revision that they report and are never stale', async () => {
  await fc.assert(
    fc.property(rounds, storeOptions, fc.scheduler(), async (plan, options, scheduler) => {
      const { engine, store } = await openSlowly(scheduler, options);
      const model = new Model();
      const bootstrapRecord = ALL_KEYS.map((key, n) => entry(store.appliedIndex + 1 + n, put(key, '1')));
      for (const one of bootstrapRecord) model.apply(one);
      await scheduler.waitFor(applyAll(store, bootstrapRecord));
      const check = (range: Range, { revision, items, count, more }: RangeResult, atLeast: number): void => {
        assert.ok(revision >= atLeast, `revision ${revision} was reported when ${atLeast} was applied`);
        const { kind: _, revision: __, ...expected } = model.range({ ...range, revision }) as RangeResult;
        assert.deepEqual({ items, count, more }, expected);
      };
      for (const { ranges, batches } of plan) {
        const read = async (range: Range): Promise<void> => {
          const atLeast = store.revision;
          check(range, await store.reads.range(range), atLeast);
          const { maxBytes: _, ...inTxn } = range;
          const atLeastThen = store.revision;
          const both: Txn = { kind: 'Txn', compares: [], success: [inTxn, inTxn], failure: [] };
          const result = await store.reads.txn(both);
          assert.ok(result.kind === 'Txn');
          for (const one of result.results) check(inTxn, one as RangeResult, atLeastThen);
        };
        const write = async (): Promise<void> => {
          for (const batch of batches) {
            const entries = batch.map((command, n) => entry(store.appliedIndex + 1 + n, command));
            for (const one of entries) model.apply(one);
            await applyAll(store, entries);
          }
        };
        const learn = async (): Promise<void> => {
          while (await store.background.indexKeysStep(3));
        };
        await scheduler.waitFor(
          Promise.all([settling(scheduler, store, write()), learn(), loading(store), ...ranges.map(read)]),
        );
        for (const range of ranges) await scheduler.waitFor(read(range));
      }
      await scheduler.waitFor(store.writeBack());
      assert.equal(engine.openSnapshots, 0);
    }),
    { numRuns: 100 },
  );
});

type PastRound = {
  readonly batches: readonly (readonly Command[])[];
  /** The ranges to read, each at a revision between the first and the newest. */
  readonly ranges: readonly { readonly range: Range; readonly at: number }[];
  readonly hashesAt: readonly number[];
  readonly watches: readonly WatchOptions[];
  readonly compactSteps: number;
  /** Whether the store is reopened after this round, as in a restart. */
  readonly isReopened: boolean;
};

const pastRounds: fc.Arbitrary<PastRound[]> = fc.array(
  fc.record({
    batches: fc.array(fc.array(keyCommands, { minLength: 1, maxLength: 4 }), { maxLength: 5 }),
    ranges: fc.array(fc.record({ range: fc.oneof(plainRanges, rangesAt(fc.constant(0))), at: fc.nat() }), {
      maxLength: 4,
    }),
    hashesAt: fc.array(fc.nat(), { maxLength: 2 }),
    watches: fc.array(watches(fc.nat(12)), { maxLength: 2 }),
    compactSteps: fc.nat(3),
    isReopened: fc.boolean(),
  }),
  { minLength: 1, maxLength: 5 },
);

test('historical reads, watches, hashes and compaction see exactly the applied state during concurrent writes', async () => {
  await fc.assert(
    fc.property(pastRounds, storeOptions, fc.scheduler(), async (plan, options, scheduler) => {
      const opened = await openSlowly(scheduler, options);
      const { engine } = opened;
      let { store } = opened;
      /** A reference store that applies one entry at a time and is read only when idle. */
      const plain = await Store.open(await bootstrappedEngine(), STORE_OPTIONS);
      const plainHashes = new Map([[plain.revision, (await plain.reads.hash(0)).hash]]);
      const model = new Model();
      const write = async ({ batches }: PastRound): Promise<void> => {
        for (const batch of batches) {
          const entries = batch.map((command, n) => entry(store.appliedIndex + 1 + n, command));
          for (const one of entries) model.apply(one);
          await applyAll(store, entries);
        }
      };
      const refusedOnly = async (revision: number, act: () => Promise<void>): Promise<void> => {
        try {
          await act();
        } catch (error) {
          if (!(error instanceof StoreError)) throw error;
          assert.equal(error.code, 'compacted');
          assert.ok(revision < model.compactedRevision, `${revision} was refused: ${error.message}`);
        }
      };
      const hashes: { readonly revision: number; readonly hash: string }[] = [];
      const read = async ({ range, at }: PastRound['ranges'][number]): Promise<void> => {
        // Reads of the newest state populate the caches, which must not affect historical reads.
        await store.reads.range(range);
        const revision = 1 + (at % store.revision);
        const { kind: _, revision: __, ...expected } = model.rangeOfAnyAge({ ...range, revision });
        await refusedOnly(revision, async () => {
          const { items, count, more } = await store.reads.range({ ...range, revision });
          assert.deepEqual({ items, count, more }, expected);
        });
        const points = ALL_KEYS.map((key) => ({ ...rangeOf({ key: Buffer.from(key), rangeEnd: null }), revision }));
        await refusedOnly(revision, async () => {
          const results = await Promise.all(points.map((point) => store.reads.range(point)));
          assert.deepEqual(
            results.map(({ items }) => items),
            points.map((point) => model.rangeOfAnyAge(point).items),
          );
        });
      };
      const watched = async (options: WatchOptions): Promise<void> => {
        const through = store.revision;
        const first = options.startRevision === 0 ? through + 1 : options.startRevision;
        const watch = store.watch(options);
        watch.requestProgress();
        await refusedOnly(first, async () => {
          const got = await pull(watch, { through });
          const events = got.filter((batch) => batch.events.length > 0 && batch.revision <= through);
          const expected = model.eventsBetween(options, first, through);
          assert.deepEqual(events.map(withoutPrevious), expected.map(withoutPrevious));
        });
        watch.close();
      };
      for (const round of plan) {
        const compact = async (): Promise<void> => {
          for (let n = 0; n < round.compactSteps; n += 1) await store.background.compactStep(3);
        };
        const hash = async (at: number): Promise<void> => {
          const revision = 1 + (at % store.revision);
          await refusedOnly(revision, async () => {
            hashes.push({ revision, hash: (await store.reads.hash(revision)).hash });
          });
        };
        await scheduler.waitFor(
          Promise.all([
            settling(scheduler, store, write(round)),
            compact(),
            loading(store),
            ...round.ranges.map(read),
            ...round.hashesAt.map(hash),
            ...round.watches.map(watched),
          ]),
        );
        for (const command of round.batches.flat()) {
          await plain.apply([entry(plain.appliedIndex + 1, command)]);
          plainHashes.set(plain.revision, (await plain.reads.hash(0)).hash);
        }
        if (!round.isReopened) continue;
        await scheduler.waitFor(store.writeBack());
        store = await scheduler.waitFor(Store.open(engine, options));
      }
      for (const { revision, hash } of hashes) assert.equal(hash, plainHashes.get(revision));
      assert.equal(engine.openSnapshots, 0);
    }),
    { numRuns: 100 },
  );
});

/** Strips the previous versions from a batch, because they are missing if they were compacted meanwhile. */
function withoutPrevious({ revision, events }: WatchBatch): unknown {
  return { revision, events: events.map(({ kind, item }) => ({ kind, item })) };
}
