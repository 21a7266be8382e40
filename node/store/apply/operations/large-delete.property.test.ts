// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { Store } from '../../store.ts';
import { smallLeaseLimits } from '../../testing/arbitraries.ts';
import type { MemoryEngine } from '../../testing/memory-engine.ts';
import {
  applyAll,
  bootstrappedEngine,
  copyOf,
  del,
  entry,
  put,
  REFERENCE_OPTIONS,
  range,
  rowsInCommon,
  StoreUnderTest,
  UNCACHED_OPTIONS,
} from '../../testing/store-under-test.ts';
import type { Command, CommittedEntry } from '../../types.ts';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const FIRST: readonly Command[] = [
  { kind: 'LeaseGrant', id: 1n, ttlSeconds: 60 },
  { kind: 'LeaseGrant', id: 2n, ttlSeconds: 60 },
  ...KEYS.map((key, n) => put(key, 'x', { lease: BigInt(1 + (n % 2)) })),
];

const FIRST_LEASES = [
  { id: 1n, epoch: 2 },
  { id: 2n, epoch: 3 },
];

const keys = fc.constantFrom(...KEYS);
const ids = fc.constantFrom(1n, 2n);
const deletes = fc.tuple(keys, fc.constantFrom('b', 'd', 'f', 'z')).map(([key, end]) => del(key, end));
const commands: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.tuple(keys, fc.constantFrom(0n, 1n, 2n)).map(([key, lease]) => put(key, 'x', { lease })),
  },
  { weight: 2, arbitrary: deletes },
  {
    weight: 1,
    arbitrary: fc
      .array(deletes, { minLength: 2, maxLength: 4 })
      .map((success) => ({ kind: 'Txn' as const, compares: [], success, failure: [] })),
  },
  { weight: 2, arbitrary: ids.map((id) => ({ kind: 'LeaseGrant' as const, id, ttlSeconds: 60 })) },
  { weight: 2, arbitrary: ids.map((id) => ({ kind: 'LeaseRevoke' as const, id })) },
  // Together, these leases hold all keys, which creates a range tombstone.
  { weight: 1, arbitrary: fc.constant({ kind: 'LeaseExpire' as const, leases: FIRST_LEASES }) },
);

test('after a crash between any two writes of large deletes, replaying the log produces the same rows', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 5 }), { minLength: 1, maxLength: 4 });
  const writesUntilCrash = fc.array(fc.nat(9), { maxLength: 9 });
  await fc.assert(
    fc.property(
      fc.array(commands, { minLength: 1, maxLength: 20 }),
      sizes,
      writesUntilCrash,
      fc.record({
        maxHeldEvents: fc.constantFrom(1, 2),
        minRunKeys: fc.constantFrom(2, 3, 256),
        keysPerPrewrite: fc.constantFrom(1, 1000),
        rangeCacheBytes: fc.constantFrom(0, 1 << 20),
        smallLeases: smallLeaseLimits,
      }),
      async (drawn, split, crashes, thresholds) => {
        const entries = [...FIRST, ...drawn].map((command, n) => entry(n + 2, command));
        const options = { ...UNCACHED_OPTIONS, ...thresholds };
        let engine = await bootstrappedEngine();
        for (const writes of crashes) {
          endAfter(engine, writes);
          await Store.open(engine, options)
            .then((store) => applyIn(store, entries, split))
            .catch((error) => assert.equal(error, CRASH));
          engine = await copyOf(engine);
        }
        await applyIn(await Store.open(engine, options), entries, split);

        const plain = await bootstrappedEngine();
        const store = await Store.open(plain, REFERENCE_OPTIONS);
        await applyAll(store, entries);
        await store.writeBack();
        assert.deepEqual(rowsInCommon(engine), rowsInCommon(plain));
      },
    ),
    { numRuns: 500 },
  );
});

test('any mix of runs and scattered keys in a lease gives the rows and counts of an in-memory delete', async () => {
  const keyAt = (n: number): string => `k${String(n).padStart(2, '0')}`;
  const position = fc.nat(59);
  const change = fc.oneof(
    fc
      .tuple(position, fc.constantFrom('', '+'), fc.constantFrom(0n, 1n))
      .map(([n, suffix, lease]) => put(keyAt(n) + suffix, 'y', { lease })),
    fc.tuple(position, fc.nat(8)).map(([n, length]) => del(keyAt(n), keyAt(n + length))),
  );
  const changes = fc.array(change, { maxLength: 8 });
  const shrunk = fc.record({
    maxHeldEvents: fc.constantFrom(2, 5, 20),
    minRunKeys: fc.constantFrom(2, 6),
    keysPerPrewrite: fc.constantFrom(2, 1000),
    rangeCacheBytes: fc.constantFrom(0, 1 << 20),
    blockSizes: fc.constant({ split: 2, full: 3, max: 4 }),
  });
  await fc.assert(
    fc.property(changes, changes, changes, shrunk, async (before, inBatch, after, thresholds) => {
      const outcomes = [];
      for (const options of [UNCACHED_OPTIONS, { ...UNCACHED_OPTIONS, ...thresholds }]) {
        const subject = await StoreUnderTest.create(options);
        const { store, engine } = subject;
        const leased = Array.from({ length: 60 }, (_, n) => put(keyAt(n), 'x', { lease: 1n }));
        await subject.applyAll([{ kind: 'LeaseGrant', id: 1n, ttlSeconds: 60 }, ...leased, ...before]);
        await subject.applyAll([...inBatch, { kind: 'LeaseRevoke', id: 1n }, ...after]);
        const counts = [];
        for (let n = 0; n < 70; n += 7)
          counts.push((await store.reads.range(range('a', keyAt(n), { countOnly: true }))).count);
        await store.settle();
        await store.writeBack();
        outcomes.push({ counts, rows: rowsInCommon(engine) });
      }
      assert.deepEqual(outcomes[1], outcomes[0]);
    }),
    { numRuns: 100 },
  );
});

const CRASH = new Error('the process ends here');

function endAfter(engine: MemoryEngine, writes: number): void {
  let left = writes;
  engine.beforeWrite = async () => {
    if (left === 0) throw CRASH;
    left -= 1;
  };
}

/** Applies the missing entries in batches of these sizes, with a few tombstone steps after most batches. */
async function applyIn(store: Store, entries: readonly CommittedEntry[], sizes: readonly number[]): Promise<void> {
  for (let n = 0; store.appliedIndex <= entries.length; n += 1) {
    const start = store.appliedIndex - 1;
    await store.apply(entries.slice(start, start + sizes[n % sizes.length]!));
    if (n % 3 === 1) await store.writeBack();
    else await store.background.settleStep(1);
  }
  await store.settle();
  await store.writeBack();
}
