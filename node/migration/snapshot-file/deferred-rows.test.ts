import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import { DeferredRows } from './deferred-rows.ts';

/** Pairs with the same FNV-1a hash. */
const COLLIDING = ['costarring', 'liquid', 'declinate', 'macallums'];

test('deferred rows behave like a map, also after they have been drained', async () => {
  const keys = fc.oneof(fc.constantFrom(...COLLIDING), fc.nat(40).map(String));
  const values = fc.option(fc.string().map((text) => Buffer.from(text)));
  const changes = fc.array(fc.tuple(keys, values), { maxLength: 80, size: 'max' });
  await fc.assert(
    fc.property(fc.tuple(changes, changes), (rounds) => {
      const rows = new DeferredRows(0);
      for (const round of rounds) {
        const model = new Map<string, Buffer | null>();
        for (const [key, value] of round) {
          assert.deepEqual(rows.get(Buffer.from(key)), model.get(key));
          rows.set(Buffer.from(key), value);
          model.set(key, value);
        }
        const drained = [...rows.drain(3)].flat();
        assert.equal(drained.length, model.size);
        assert.deepEqual(new Map(drained.map((row) => [`${row.key}`, row.kind === 'Put' ? row.value : null])), model);
      }
    }),
    { numRuns: 50 },
  );
});
