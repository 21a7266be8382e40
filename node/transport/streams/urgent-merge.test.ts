import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import { UrgentMerge } from './urgent-merge.ts';

test('a copy overtakes its original, but only once the stream has made progress', () => {
  const delivered: string[] = [];
  const merge = new UrgentMerge<string>((frame) => delivered.push(frame));
  merge.receiveCopy(1, 'copy');
  assert.equal(delivered.length, 0);
  merge.releaseCopies();
  merge.receiveOriginal(1, 'original');
  assert.deepEqual(delivered, ['copy']);
});

test('each frame is delivered exactly once, however its copy is delayed or lost', async () => {
  const steps = fc.array(fc.constantFrom('Original', 'Copy', 'LostCopy', 'Progress'), { minLength: 30 });
  await fc.assert(
    fc.property(steps, (drawn) => {
      const delivered: number[] = [];
      const merge = new UrgentMerge<number>((frame) => delivered.push(frame));
      let [original, copy] = [0, 0];
      for (const step of drawn) {
        if (step === 'Original') merge.receiveOriginal(++original, original);
        else if (step === 'Copy') merge.receiveCopy(++copy, copy);
        else if (step === 'LostCopy') copy += 1;
        else merge.releaseCopies();
      }
      while (original < copy) merge.receiveOriginal(++original, original);
      merge.releaseCopies();
      assert.deepEqual(
        delivered.sort((a, b) => a - b),
        Array.from({ length: original }, (_, at) => at + 1),
      );
    }),
  );
});
