// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import fc from '../../../../test/fast-check.ts';
import { Store } from '../../store.ts';
import { cacheOptions } from '../../testing/arbitraries.ts';
import {
  applyAll,
  bootstrappedEngine,
  copyOf,
  del,
  entry,
  pull,
  put,
  REFERENCE_OPTIONS,
  range,
  rowsInCommon,
  STORE_OPTIONS,
  span,
} from '../../testing/store-under-test.ts';
import type { Command, CommittedEntry, Keys, TxnOperation } from '../../types.ts';

const KEYS = Array.from({ length: 40 }, (_, n) => `${'abcde'[Math.floor(n / 8)]}${n % 8}`);
const FIRST: readonly Command[] = [
  { kind: 'LeaseGrant', id: 1n, ttlSeconds: 60 },
  { kind: 'LeaseGrant', id: 2n, ttlSeconds: 60 },
  ...KEYS.map((key, n) => put(key, 'x', { lease: BigInt(n % 3) })),
];

const keys = fc.constantFrom(...KEYS);
const ends = fc.constantFrom('b3', 'c4', 'd', 'f', '\0');
const ids = fc.constantFrom(1n, 2n);
const deletes = fc.tuple(fc.constantFrom('\0', ...KEYS), ends).map(([key, end]) => del(key, end));
const operations: fc.Arbitrary<TxnOperation> = fc.oneof(
  deletes,
  keys.map((key) => put(key, 'y')),
  keys.map((key) => range(key, '\0', { countOnly: true })),
);
const commands: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.tuple(keys, fc.constantFrom(0n, 1n, 2n)).map(([key, lease]) => put(key, 'x', { lease })),
  },
  { weight: 3, arbitrary: deletes },
  {
    weight: 3,
    arbitrary: fc
      .array(operations, { minLength: 2, maxLength: 5 })
      .map((success) => ({ kind: 'Txn' as const, compares: [], success, failure: [] })),
  },
  { weight: 2, arbitrary: ids.map((id) => ({ kind: 'LeaseRevoke' as const, id })) },
  { weight: 2, arbitrary: ids.map((id) => ({ kind: 'LeaseGrant' as const, id, ttlSeconds: 60 })) },
);

/** Some of these keys have never existed, so they lie between the rows of a tombstone. */
const scatteredPuts = fc
  .shuffledSubarray(['\0', ...KEYS.flatMap((key) => [key, `${key}+`])], { minLength: 2, maxLength: 16 })
  .map((some) => some.map((key) => put(key, 's')));

type Act = readonly Command[] | { readonly keysToSettle: number } | 'Crash' | 'Learn' | 'WatchKey' | 'WatchRange';
const acts: fc.Arbitrary<Act> = fc.oneof(
  { weight: 10, arbitrary: fc.array(commands, { minLength: 1, maxLength: 5 }) },
  {
    weight: 3,
    arbitrary: fc
      .tuple(fc.nat(30), fc.integer({ min: 5, max: 30 }))
      .map(([from, count]) => KEYS.slice(from, from + count).map((key) => put(key, 'z'))),
  },
  { weight: 3, arbitrary: scatteredPuts },
  {
    weight: 3,
    arbitrary: scatteredPuts.map((success) => [{ kind: 'Txn' as const, compares: [], success, failure: [] }]),
  },
  { weight: 4, arbitrary: fc.integer({ min: 1, max: 12 }).map((keysToSettle) => ({ keysToSettle })) },
  { weight: 3, arbitrary: fc.constantFrom('WatchKey' as const, 'WatchRange' as const) },
  { weight: 2, arbitrary: fc.constantFrom('Crash' as const, 'Learn' as const) },
);
const looks = fc.record({ key: keys, end: ends, revisionsBack: fc.nat(10) });

/** All events of these keys. The store settles only until the watch has them. */
async function watchWhileSettling(store: Store, watched: Keys): Promise<unknown[]> {
  const watch = store.watch({ ...watched, startRevision: 2, returnPrevious: true });
  let isDone = false;
  const batches = pull(watch, { through: store.revision }).finally(() => {
    isDone = true;
    watch.close();
  });
  while (!isDone && (await store.background.settleStep(1))) await setImmediate();
  return (await batches).flatMap(({ events }) => events);
}

test('pending range tombstones are indistinguishable from deletes whose events were created immediately', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(acts, looks), { minLength: 3, maxLength: 30 }),
      fc.constantFrom(1, 2, 5, 9, 20),
      cacheOptions,
      async (steps, maxHeldEvents, cache) => {
        const options = { ...STORE_OPTIONS, maxHeldEvents, ...cache };
        let engine = await bootstrappedEngine();
        let store = await Store.open(engine, options);
        const plainEngine = await bootstrappedEngine();
        const plain = await Store.open(plainEngine, REFERENCE_OPTIONS);
        const log: CommittedEntry[] = [];
        const apply = async (some: readonly Command[]): Promise<void> => {
          const entries = some.map((command, n) => entry(plain.appliedIndex + 1 + n, command));
          log.push(...entries);
          assert.deepEqual(await applyAll(store, entries), await applyAll(plain, entries));
        };
        await apply(FIRST);
        for (const [act, { key, end, revisionsBack }] of steps) {
          if (act === 'Learn')
            while ((await store.background.indexKeysStep(5)) || (await store.background.loadCacheStep(5)));
          else if (act === 'Crash') {
            engine = await copyOf(engine);
            store = await Store.open(engine, options);
            const { appliedIndex } = store;
            await applyAll(
              store,
              log.filter(({ index }) => index > appliedIndex),
            );
          } else if (act === 'WatchKey' || act === 'WatchRange') {
            const watched = span(key, act === 'WatchKey' ? null : end);
            assert.deepEqual(await watchWhileSettling(store, watched), await watchWhileSettling(plain, watched));
          } else if ('keysToSettle' in act) await store.background.settleStep(act.keysToSettle);
          else await apply(act);

          const revision = Math.max(1, plain.revision - revisionsBack);
          for (const extra of [{}, { countOnly: true }, { limit: 2 }, { revision }, { revision, countOnly: true }]) {
            const asked = range(key, end, extra);
            assert.deepEqual(await store.reads.range(asked), await plain.reads.range(asked));
          }
          assert.deepEqual(await store.reads.range(range(key)), await plain.reads.range(range(key)));
          for (const id of [1n, 2n]) assert.deepEqual(await store.reads.leaseKeys(id), await plain.reads.leaseKeys(id));
        }
        const watched = { ...span('a', 'd4'), startRevision: 2, returnPrevious: true };
        const seen = pull(store.watch(watched), { through: plain.revision });
        await store.settle();
        const expected = await pull(plain.watch(watched), { through: plain.revision });
        assert.deepEqual(
          (await seen).flatMap(({ events }) => events),
          expected.flatMap(({ events }) => events),
        );
        await store.writeBack();
        await plain.writeBack();
        assert.deepEqual(rowsInCommon(engine), rowsInCommon(plainEngine));
      },
    ),
    { numRuns: 150 },
  );
});
