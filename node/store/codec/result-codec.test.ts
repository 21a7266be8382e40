import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { DamagedRecord } from '../commands/errors.ts';
import { keyProposals } from '../testing/arbitraries.ts';
import { Model } from '../testing/model.ts';
import { entry, INITIAL_MEMBERS } from '../testing/store-under-test.ts';
import type { Result } from '../types.ts';
import { decodeResult, encodeResult } from './result-codec.ts';

function assertRoundTrip(result: Result): void {
  const data = encodeResult(result);
  assert.deepEqual(decodeResult(data), result);
  for (let length = 0; length < Math.min(data.length, 200); length += 1) {
    assert.throws(() => decodeResult(data.subarray(0, length)), DamagedRecord);
  }
}

test('a result survives an encoding round trip, and a truncated one is rejected', async () => {
  await fc.assert(
    fc.property(fc.array(keyProposals, { minLength: 1, maxLength: 12 }), (proposals) => {
      const model = new Model();
      for (const [n, { command }] of proposals.entries()) assertRoundTrip(model.apply(entry(n + 2, command))!);
    }),
    { numRuns: 60 },
  );
  assertRoundTrip({ kind: 'Membership', membership: { ...INITIAL_MEMBERS, leaving: [1, 2] }, id: 4 });
  assertRoundTrip({ kind: 'Format', format: 2 });
  assertRoundTrip({ kind: 'Corrupt', members: [0, 3] });
  assertRoundTrip({ kind: 'OverQuota', members: [2] });
});
