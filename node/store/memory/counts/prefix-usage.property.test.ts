import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { rangeOf } from '../../commands/range-of.ts';
import { keyCommands, prefixQuotas } from '../../testing/arbitraries.ts';
import { STORE_OPTIONS, StoreUnderTest } from '../../testing/store-under-test.ts';
import type { Command } from '../../types.ts';

const limits: fc.Arbitrary<Command> = prefixQuotas.map((limit) => ({ kind: 'SetLimit', ...limit }));
const batches = fc.array(fc.oneof({ weight: 9, arbitrary: keyCommands }, { weight: 1, arbitrary: limits }), {
  minLength: 1,
  maxLength: 8,
});

type Step =
  /** Applies commands while counting this many keys, which may be 0. */
  | { readonly kind: 'Apply'; readonly commands: readonly Command[]; readonly countedKeys: number }
  | { readonly kind: 'Count' | 'Settle' | 'Restart' };

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({ kind: fc.constant('Apply' as const), commands: batches, countedKeys: fc.nat(3) }),
    },
    { weight: 3, arbitrary: fc.constantFrom({ kind: 'Count' }, { kind: 'Settle' }, { kind: 'Restart' }) },
  ) as fc.Arbitrary<Step>,
  { minLength: 1, maxLength: 16 },
);

test('the usage of a prefix matches a naive count after any history', async () => {
  let checked = 0;
  await fc.assert(
    fc.property(limits, steps, fc.constantFrom(5000, 1, 4), async (limit, plan, maxHeldEvents) => {
      const options = { ...STORE_OPTIONS, maxHeldEvents };
      const subject = await StoreUnderTest.create(options);
      await subject.apply(limit);
      for (const step of plan) {
        if (step.kind === 'Apply') {
          const counting = step.countedKeys > 0 ? subject.store.background.indexKeysStep(step.countedKeys) : null;
          await subject.applyAll(step.commands);
          await counting;
        } else if (step.kind === 'Count') await subject.store.background.indexKeysStep(2);
        else if (step.kind === 'Settle') await subject.store.background.settleStep(2);
        else await subject.reopen(options);
        checked += await assertCounted(subject);
      }
      await subject.store.settle();
      while (await subject.store.background.indexKeysStep(3));
      assert.ok(subject.store.usage.prefixes.every(({ usage }) => usage !== null));
      await assertCounted(subject);
    }),
    { numRuns: 300 },
  );
  assert.ok(checked > 100, `${checked} counts were known before the end`);
});

/** Compares the known usage with the existing keys. Returns the number of prefixes compared. */
async function assertCounted({ store }: StoreUnderTest): Promise<number> {
  const known = store.usage.prefixes.filter(({ usage }) => usage !== null);
  for (const { range, usage, limit } of known) {
    const { items } = await store.reads.range(rangeOf(range));
    const bytes = items.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    assert.deepEqual(usage, { keys: items.length, bytes }, `'${limit.prefix}'`);
  }
  return known.length;
}
