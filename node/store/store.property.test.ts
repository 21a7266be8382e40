import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import fc from '../../test/fast-check.ts';
import { StoreError } from './commands/errors.ts';
import { rangeOf } from './commands/range-of.ts';
import { isIndexed } from './engine/layout/indexed-events.ts';
import { positionOfHistory } from './engine/layout/row-keys.ts';
import { decodeEvent, type StoredEvent } from './engine/layout/row-values.ts';
import { Store, type StoreOptions } from './store.ts';
import { cacheOptions, keyProposals, rangesAt, smallLeaseLimits, watches } from './testing/arbitraries.ts';
import type { MemoryEngine } from './testing/memory-engine.ts';
import { Model } from './testing/model.ts';
import {
  applyAll,
  bootstrappedEngine,
  del,
  entry,
  pull,
  pullFrom,
  put,
  REFERENCE_OPTIONS,
  rowsInCommon,
  STORE_OPTIONS,
  StoreUnderTest,
  span,
} from './testing/store-under-test.ts';
import { batchesOf } from './testing/watch-batches.ts';
import type {
  Command,
  CommittedEntry,
  Proposal,
  Range,
  RangeResult,
  Result,
  Watch,
  WatchBatch,
  WatchOptions,
} from './types.ts';

type Step =
  | { readonly kind: 'Apply'; readonly proposals: readonly Pick<Proposal, 'command' | 'idempotency'>[] }
  | { readonly kind: 'Reopen' }
  | { readonly kind: 'CompactSome'; readonly maxRows: number }
  | { readonly kind: 'SettleSome'; readonly maxKeys: number };

const batches = fc.array(keyProposals, { minLength: 1, maxLength: 8 });

const compacts = ({ kind }: Command): boolean => kind === 'Compact' || kind === 'RaiseRevision';

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    { weight: 6, arbitrary: batches.map((proposals) => ({ kind: 'Apply' as const, proposals })) },
    { weight: 1, arbitrary: fc.constant({ kind: 'Reopen' as const }) },
    {
      weight: 2,
      arbitrary: fc.integer({ min: 1, max: 9 }).map((maxRows) => ({ kind: 'CompactSome' as const, maxRows })),
    },
    {
      weight: 2,
      arbitrary: fc.integer({ min: 1, max: 3 }).map((maxKeys) => ({ kind: 'SettleSome' as const, maxKeys })),
    },
  ),
  { minLength: 1, maxLength: 14 },
);

/** The number of events that a batch holds in memory. With so few, most range deletes are large deletes. */
const heldEvents = fc.constantFrom(5000, 1, 2, 4);

/** Strips the message from a result, so that only the code of a failure is compared. */
function withoutMessages(result: Result | null): unknown {
  if (result?.kind !== 'Failed') return result;
  return { kind: 'Failed', code: result.code };
}

async function rangeOrRefusal(store: Store, range: Range): Promise<RangeResult | { kind: 'Failed'; code: string }> {
  try {
    return await store.reads.range(range);
  } catch (error) {
    assert.ok(error instanceof StoreError);
    return { kind: 'Failed', code: error.code };
  }
}

test('the store matches a naive model across compaction and restarts', async () => {
  const reads = fc.array(rangesAt(fc.integer({ min: 0, max: 40 })), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(steps, reads, heldEvents, smallLeaseLimits, cacheOptions, async (...drawn) => {
      const [plan, ranges, maxHeldEvents, smallLeases, cache] = drawn;
      const options = { ...STORE_OPTIONS, maxHeldEvents, smallLeases, ...cache };
      const subject = await StoreUnderTest.create(options);
      const model = new Model();
      for (const step of plan) {
        if (step.kind === 'Reopen') await subject.reopen(options);
        else if (step.kind === 'CompactSome') await subject.store.background.compactStep(step.maxRows);
        else if (step.kind === 'SettleSome') await subject.store.background.settleStep(step.maxKeys);
        else {
          const first = subject.store.appliedIndex + 1;
          const entries = step.proposals.map(({ command, idempotency }, n) =>
            entry(first + n, command, { idempotency }),
          );
          const results = await applyAll(subject.store, entries);
          assert.deepEqual(
            results.map(withoutMessages),
            entries.map((e) => withoutMessages(model.apply(e))),
          );
        }
        const { store } = subject;
        await store.background.loadCacheStep(2);
        assert.equal(store.revision, model.revision);
        assert.equal(store.compactedRevision, model.compactedRevision);
        assert.deepEqual(new Map([...store.leases()].map((lease) => [lease.id, lease])), model.leases);
        assert.equal(store.stats().keyCount, model.states.get(model.revision)!.size);
        assert.equal(store.stats().storedResultCount, model.storedResults.size);
        for (const id of model.leases.keys()) {
          const attached = [...model.states.get(model.revision)!.values()].filter(({ lease }) => lease === id);
          assert.deepEqual(await store.reads.leaseKeys(id), attached.map(({ key }) => key).sort(Buffer.compare));
        }
        for (const range of ranges) {
          assert.deepEqual(await rangeOrRefusal(store, range), withoutMessages(model.range(range)));
        }
      }
      // A batch of point reads releases its view just after its last response.
      await setImmediate();
      assert.equal(subject.engine.openSnapshots, 0);
    }),
    { numRuns: 150 },
  );
});

/** @param crashes the batches after which a crash loses the unwritten changes, which are then reapplied from the log */
async function applyIn(
  engine: MemoryEngine,
  entries: readonly CommittedEntry[],
  sizes: readonly number[],
  crashes: readonly boolean[] = [],
  options: StoreOptions = STORE_OPTIONS,
): Promise<unknown[]> {
  let store = await Store.open(engine, options);
  const results: (Result | null)[] = [];
  for (let start = 0, n = 0; start < entries.length; n += 1) {
    const end = start + sizes[n % sizes.length]!;
    results.splice(start, results.length, ...(await applyAll(store, entries.slice(start, end))));
    start = end;
    if (crashes[n]) {
      store = await Store.open(engine, options);
      start = store.appliedIndex - 1;
    } else if (n % 2 === 1) await store.writeBack();
    if (n % 3 === 1) await store.background.settleStep(1);
    await store.background.loadCacheStep(2);
  }
  await store.settle();
  await store.writeBack();
  return results;
}

test('results and rows are the same however entries are batched, written, lost and reapplied', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1, maxLength: 5 });
  const crashes = fc.array(fc.boolean(), { maxLength: 15 });
  const times = fc.array(fc.integer({ min: 0, max: 3_000_000 }), { minLength: 30, maxLength: 30 });
  const proposed = fc.array(keyProposals, { maxLength: 30 });
  await fc.assert(
    fc.property(proposed, times, sizes, crashes, heldEvents, cacheOptions, async (...drawn) => {
      const [proposals, timesMs, split, crashed, maxHeldEvents, cache] = drawn;
      const entries = proposals.map(({ command, idempotency }, n) =>
        entry(n + 2, command, { idempotency, timeMs: timesMs[n]! }),
      );
      const [one, other] = [await bootstrappedEngine(), await bootstrappedEngine()];
      assert.deepEqual(
        await applyIn(one, entries, split, crashed, { ...STORE_OPTIONS, maxHeldEvents, ...cache }),
        await applyIn(other, entries, [1], [], REFERENCE_OPTIONS),
      );
      assert.deepEqual(rowsInCommon(one), rowsInCommon(other));
    }),
    { numRuns: 150 },
  );
});

test('compaction changes nothing readable and leaves no obsolete row', async () => {
  const commands = fc.array(keyProposals, { minLength: 10, maxLength: 40 });
  const targets = fc.array(fc.nat(), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(commands, targets, fc.integer({ min: 1, max: 7 }), async (proposals, seeds, maxRows) => {
      const subject = await StoreUnderTest.create();
      for (const { command } of proposals) if (!compacts(command)) await subject.apply(command);
      const { engine } = subject;
      const newest = subject.store.revision;
      await subject.store.writeBack();
      const original = historyOf(engine);
      const hashes = new Map<number, string>();
      for (let r = 1; r <= newest; r += 1) hashes.set(r, (await subject.store.reads.hash(r)).hash);
      for (const target of seeds.map((seed) => 1 + (seed % newest)).sort((a, b) => a - b)) {
        await subject.apply({ kind: 'Compact', revision: target });
        if (maxRows % 2 === 0) await subject.store.background.compactStep(maxRows);
        if (maxRows % 3 === 0) await subject.reopen();
      }
      await subject.compactFully(maxRows);
      const { compactedRevision } = subject.store;
      for (let r = compactedRevision; r <= newest; r += 1) {
        assert.equal((await subject.store.reads.hash(r)).hash, hashes.get(r));
      }
      const alive = await subject.store.reads.range({ ...everything, revision: compactedRevision });
      const aliveSince = new Map(alive.items.map(({ key, modRevision }) => [key.toString('hex'), modRevision]));
      const needed = original.filter(
        ({ item }) =>
          item.modRevision >= compactedRevision || aliveSince.get(item.key.toString('hex')) === item.modRevision,
      );
      assert.deepEqual(historyOf(engine), needed);
      // A put and a delete of one revision share their row.
      const indexed = needed.filter((event) => isIndexed(event, subject.store.format));
      assert.equal(
        engine.rows.filter(({ key }) => key[0] === 0x69).length,
        new Set(indexed.map(({ item }) => `${item.modRevision} ${item.key.toString('hex')}`)).size,
      );
    }),
    { numRuns: 80 },
  );
});

const everything = rangeOf({ key: Buffer.from([0]), rangeEnd: Buffer.from([0]) });

function historyOf(engine: MemoryEngine): StoredEvent[] {
  return engine.rows
    .filter(({ key }) => key[0] === 0x68)
    .map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
}

test('watches deliver every event once and in order, however slowly they are pulled', async () => {
  const plan = fc.array(
    fc.oneof(
      { weight: 4, arbitrary: batches.map((proposals) => ({ kind: 'Apply' as const, proposals })) },
      { weight: 2, arbitrary: fc.record({ kind: fc.constant('Pull' as const), watch: fc.nat(), count: fc.nat(9) }) },
      {
        weight: 1,
        arbitrary: watches(fc.oneof(fc.constant(0), fc.nat(30))).map((options) => ({
          kind: 'Watch' as const,
          options,
        })),
      },
      { weight: 1, arbitrary: fc.constant({ kind: 'Replace' as const }) },
    ),
    { minLength: 3, maxLength: 30 },
  );
  await fc.assert(
    fc.property(
      plan,
      fc.integer({ min: 1, max: 2000 }),
      heldEvents,
      fc.record({ events: fc.integer({ min: 1, max: 3 }), bytes: fc.constantFrom(1, 500, 1 << 20) }),
      async (planned, maxQueuedBytesPerWatch, held, watchBatch) => {
        const options = { maxQueuedBytesPerWatch, maxHeldEvents: held, watchBatch };
        const subject = await StoreUnderTest.create(options);
        const model = new Model();
        const open: OpenWatch[] = [];
        for (const step of planned) {
          if (step.kind === 'Apply') {
            const commands = step.proposals.map(({ command }) => command).filter((one) => !compacts(one));
            const first = subject.store.appliedIndex + 1;
            for (const [n, command] of commands.entries()) model.apply(entry(first + n, command));
            await subject.applyAll(commands);
          } else if (step.kind === 'Watch') {
            const watch = subject.store.watch(step.options);
            const first = step.options.startRevision === 0 ? model.revision + 1 : step.options.startRevision;
            open.push({ watch, iterator: batchesOf(watch), got: [], first, options: step.options });
          } else if (step.kind === 'Replace') {
            const replaced = subject.store;
            await subject.reopen(options);
            subject.store.adoptWatches(replaced);
          } else if (open.length > 0) {
            await subject.store.settle();
            await pullSome(open[step.watch % open.length]!, { through: subject.store.revision, count: step.count });
          }
        }
        const { revision } = subject.store;
        await subject.store.settle();
        for (const subscription of open) {
          await pullSome(subscription, { through: revision });
          const { options, first } = subscription;
          for (const { events } of subscription.got) assert.ok(events.length <= watchBatch.events);
          const got = wholeRevisions(subscription.got);
          const expected = model.eventsBetween(options, first, revision);
          assert.deepEqual(eventful(got), expected);
          assertMarksTrue(got, expected);
        }
        assert.equal(subject.store.stats().watcherCount, open.length);
        subject.store.close();
        assert.equal(subject.store.stats().watcherCount, 0);
        assert.equal(subject.store.stats().unsyncedWatcherCount, 0);
      },
    ),
    { numRuns: 120 },
  );
});

test('a watch that returns at any revision gets the events that it has missed', async () => {
  const names = ['a', 'b', 'c'];
  const changes = fc.constantFrom<Command>(
    ...names.flatMap((key) => [put(key, '1'), put(key, '2'), del(key)]),
    del('a', 'd'),
  );
  const plan = fc.array(
    fc.oneof({ weight: 8, arbitrary: changes }, fc.constantFrom('Reopen' as const, 'Read' as const)),
    { maxLength: 16, size: 'max' },
  );
  const others = [put('b', '1'), put('b', '2'), put('b', '3'), put('b', '4')];
  const deleted = [put('a', '1'), ...others, del('a'), ...others];
  const createdAndDeleted = [...others, put('a', '1'), del('a'), ...others];
  const recreated = [...deleted, put('a', '2')];
  // The lease's keys are not contiguous, so their large delete leaves no range tombstone.
  const revoked: Command[] = [
    { kind: 'LeaseGrant', id: 1n, ttlSeconds: 60 },
    ...['a', 'c'].map((key) => put(key, '1', { lease: 1n })),
    ...others,
    { kind: 'LeaseRevoke', id: 1n },
  ];
  await fc.assert(
    fc.property(plan, fc.constantFrom(1, 2, 4), heldEvents, async (planned, recentEvents, maxHeldEvents) => {
      const options = { ...STORE_OPTIONS, recentEvents, maxHeldEvents };
      const subject = await StoreUnderTest.create(options);
      const model = new Model();
      for (const step of planned) {
        if (step === 'Reopen') await subject.reopen(options);
        else if (step === 'Read') await subject.store.reads.range(everything);
        else {
          model.apply(entry(subject.store.appliedIndex + 1, step));
          await subject.apply(step);
        }
      }
      const { store } = subject;
      const checks = [...names.map((key) => span(key, null)), span('a', 'c')].flatMap((keys) =>
        Array.from({ length: model.revision }, async (_, n) => {
          const wanted = { ...keys, startRevision: n + 1, returnPrevious: true };
          const got = await pull(store.watch(wanted), { through: model.revision });
          assert.deepEqual(eventful(got), model.eventsBetween(wanted, n + 1, model.revision));
        }),
      );
      // The watches have returned while large deletes were still pending.
      await Promise.all([...checks, store.settle()]);
    }),
    {
      examples: [
        [deleted, 2, 5000],
        [createdAndDeleted, 2, 5000],
        [recreated, 2, 5000],
        [revoked, 2, 1],
      ],
    },
  );
});

type OpenWatch = {
  readonly watch: Watch;
  readonly iterator: AsyncIterator<WatchBatch>;
  readonly got: WatchBatch[];
  readonly first: number;
  readonly options: WatchOptions;
};

/**
 * Pulls some batches from a watch. It always returns, because a progress mark is either requested or sent on catching
 * up.
 */
async function pullSome(
  { watch, iterator, got }: OpenWatch,
  limit: { through: number; count?: number },
): Promise<void> {
  watch.requestProgress();
  got.push(...(await pullFrom(iterator, limit)));
}

/** Joins the batches of each revision, which must be consecutive. */
function wholeRevisions(got: readonly WatchBatch[]): WatchBatch[] {
  const whole: WatchBatch[] = [];
  let begun: WatchBatch | null = null;
  for (const { revision, events, isContinued } of got) {
    if (begun !== null) {
      assert.equal(revision, begun.revision);
      assert.ok(events.length > 0, 'a mark came in the middle of a revision');
    }
    const joined: WatchBatch = { revision, events: [...(begun?.events ?? []), ...events] };
    if (!isContinued) whole.push(joined);
    begun = isContinued ? joined : null;
  }
  assert.equal(begun, null, 'a revision was not ended');
  return whole;
}

function eventful(got: readonly WatchBatch[]): WatchBatch[] {
  return got.filter(({ events }) => events.length > 0);
}

/** A progress mark must follow all events up to its revision and precede all later ones. */
function assertMarksTrue(got: readonly WatchBatch[], expected: readonly WatchBatch[]): void {
  let delivered = 0;
  for (const { revision, events } of got) {
    if (events.length > 0) delivered += 1;
    else assert.equal(delivered, expected.filter((batch) => batch.revision <= revision).length);
  }
}
