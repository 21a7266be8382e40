// @test {"suite": "integration"}
/** Members read ahead by different amounts, so what was read ahead must not change a result. */
import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import {
  applyAll,
  CACHED_OPTIONS,
  del,
  entry,
  put,
  range,
  rowsInCommon,
  STORE_OPTIONS,
  StoreUnderTest,
  span,
} from '../../testing/store-under-test.ts';
import type { Command, Compare, Range, TxnOperation } from '../../types.ts';
import { ReadAhead } from './read-ahead.ts';

/** Enough keys that most listings take several waves, or stay incomplete. */
const KEYS = 120;
const LEASES = [1n, 2n, 3n, 4n, 5n];
const keyOf = (n: number): string => `k${String(n).padStart(3, '0')}`;
const valueFor = (n: number): string => String(n % 3).repeat(n % 4 === 0 ? 1100 : 1);

/** Few distinct ranges, so that operations share listings. */
const bounds = fc
  .tuple(fc.nat(5), fc.constantFrom(0, 3, 8, 9, 40))
  .map(([n, keys]) => [20 * n, 20 * n + keys] as const);
const spans = bounds.map(([from, to]) => [keyOf(from), keyOf(to)] as const);
const nearBounds = fc.tuple(fc.nat(5), fc.nat(9)).map(([n, offset]) => 20 * n + offset);

const reads = fc
  .tuple(
    spans,
    fc.record({
      revision: fc.constantFrom(0, 0, 60),
      limit: fc.constantFrom(null, 1, 10),
      countOnly: fc.constantFrom(false, false, true),
      sort: fc.constantFrom<Range['sort']>(
        null,
        { target: 'Key', descending: true },
        { target: 'Mod', descending: true },
      ),
    }),
  )
  .map(([keys, options]) => range(...keys, options));
const operations: fc.Arbitrary<TxnOperation> = fc.oneof(
  fc.tuple(nearBounds, fc.constantFrom(0n, ...LEASES)).map(([n, lease]) => put(keyOf(n), valueFor(n + 1), { lease })),
  nearBounds.map((n) => del(keyOf(n))),
  fc.tuple(spans, fc.boolean()).map(([keys, returnPrevious]) => ({ ...del(...keys), returnPrevious })),
  reads,
);
const compares: fc.Arbitrary<Compare> = spans.chain((keys) =>
  fc.constantFrom<Compare>(
    { ...span(...keys), target: 'Version', comparison: 'Equal', number: 0 },
    { ...span(...keys), target: 'Version', comparison: 'Equal', number: 1 },
    { ...span(...keys), target: 'Version', comparison: 'Greater', number: 0 },
    { ...span(...keys), target: 'Value', comparison: 'Less', value: Buffer.from('3') },
  ),
);
const branch = fc.array(operations, { maxLength: 3 });
const commands: fc.Arbitrary<Command> = fc.oneof(
  { weight: 3, arbitrary: operations },
  {
    weight: 3,
    arbitrary: fc
      .record({ compares: fc.array(compares, { maxLength: 2 }), success: branch, failure: branch })
      .map((txn) => ({ kind: 'Txn' as const, ...txn })),
  },
  { weight: 1, arbitrary: fc.constantFrom(...LEASES).map((id) => ({ kind: 'LeaseRevoke' as const, id })) },
);

async function filled(options: typeof STORE_OPTIONS): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(LEASES.map((id) => ({ kind: 'LeaseGrant', id, ttlSeconds: 60 })));
  await subject.applyAll(Array.from({ length: KEYS }, (_, n) => put(keyOf(n), valueFor(n), { lease: BigInt(n % 6) })));
  while (await subject.store.background.indexKeysStep(1000));
  return subject;
}

async function rowsOf({ store, engine }: StoreUnderTest): Promise<unknown> {
  await store.settle();
  await store.writeBack();
  return rowsInCommon(engine);
}

test('a batch that reads ahead has the results and rows of single entries that do not', async (t) => {
  const batches = fc.array(fc.tuple(commands, fc.boolean()), { minLength: 8, maxLength: 24 });
  const members = fc.tuple(fc.constantFrom(STORE_OPTIONS, CACHED_OPTIONS), fc.constantFrom(4, 15, 50, 5000));
  await fc.assert(
    fc.property(batches, members, async (batch, [options, maxHeldEvents]) => {
      const [subject, reference] = [await filled({ ...options, maxHeldEvents }), await filled(STORE_OPTIONS)];
      const entries = batch.map(([command, isKeyed], n) =>
        entry(subject.store.appliedIndex + 1 + n, command, {
          idempotency: isKeyed ? { key: `${n}`, fingerprint: Buffer.alloc(32) } : null,
        }),
      );
      const fetch = t.mock.method(ReadAhead.prototype, 'fetch', async () => {});
      const expected = [];
      for (const one of entries) expected.push(...(await applyAll(reference.store, [one])));
      fetch.mock.restore();
      assert.deepEqual(await applyAll(subject.store, entries), expected);
      assert.deepEqual(await rowsOf(subject), await rowsOf(reference));
    }),
    { numRuns: 120 },
  );
});
