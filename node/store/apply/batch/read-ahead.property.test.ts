// @test {"suite": "integration"}
/** Members read ahead by different amounts, so what was read ahead must not change a result. */

import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { Model } from '../../testing/model.ts';
import {
  applyAll,
  del,
  entry,
  put,
  range,
  rowsInCommon,
  STORE_OPTIONS,
  StoreUnderTest,
  span,
  UNCACHED_OPTIONS,
} from '../../testing/store-under-test.ts';
import type { Command, Compare, Range, Result, TxnOperation } from '../../types.ts';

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

const FIRST_COMMANDS: readonly Command[] = [
  ...LEASES.map((id): Command => ({ kind: 'LeaseGrant', id, ttlSeconds: 60 })),
  ...Array.from({ length: KEYS }, (_, n) => put(keyOf(n), valueFor(n), { lease: BigInt(n % 6) })),
];

const withoutMessage = (result: Result | null): unknown => (result?.kind === 'Failed' ? result.code : result);

async function filled(options: typeof UNCACHED_OPTIONS): Promise<StoreUnderTest> {
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(FIRST_COMMANDS);
  while (await subject.store.background.indexKeysStep(1000));
  return subject;
}

async function rowsOf({ store, engine }: StoreUnderTest): Promise<unknown> {
  await store.settle();
  await store.writeBack();
  return rowsInCommon(engine);
}

test('a batch that reads ahead has the results of the model, and the rows of single entries', async () => {
  const batches = fc.array(fc.tuple(commands, fc.boolean()), { minLength: 8, maxLength: 24 });
  const members = fc.tuple(fc.constantFrom(UNCACHED_OPTIONS, STORE_OPTIONS), fc.constantFrom(4, 15, 50, 5000));
  await fc.assert(
    fc.property(batches, members, async (batch, [options, maxHeldEvents]) => {
      const [subject, reference] = [await filled({ ...options, maxHeldEvents }), await filled(UNCACHED_OPTIONS)];
      const entries = batch.map(([command, isKeyed], n) =>
        entry(subject.store.appliedIndex + 1 + n, command, {
          idempotency: isKeyed ? { key: `${n}`, fingerprint: Buffer.alloc(32) } : null,
        }),
      );
      const model = new Model();
      for (const [n, command] of FIRST_COMMANDS.entries()) model.apply(entry(2 + n, command));
      const results = await applyAll(subject.store, entries);
      assert.deepEqual(
        results.map(withoutMessage),
        entries.map((one) => withoutMessage(model.apply(one))),
      );
      for (const one of entries) await applyAll(reference.store, [one]);
      assert.deepEqual(await rowsOf(subject), await rowsOf(reference));
    }),
    { numRuns: 120 },
  );
});
