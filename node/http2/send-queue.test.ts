import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../test/fast-check.ts';
import { toBuffer } from '../admission/spliced-bytes.ts';
import { SendQueue } from './send-queue.ts';

test('bytes are dequeued in order, in pieces of the requested size', async () => {
  const step = fc.oneof(
    fc.record({ push: fc.uint8Array({ maxLength: 20 }) }),
    fc.record({ take: fc.integer({ min: 1, max: 12 }) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const queue = new SendQueue();
      let expected = Buffer.alloc(0);
      for (const what of steps) {
        if ('push' in what) {
          queue.push(Buffer.from(what.push));
          expected = Buffer.concat([expected, what.push]);
        } else if (queue.bytes > 0) {
          const taken = toBuffer(queue.take(what.take));
          assert.ok(taken.length > 0 && taken.length <= what.take);
          assert.ok(taken.equals(expected.subarray(0, taken.length)));
          expected = expected.subarray(taken.length);
        }
        assert.equal(queue.bytes, expected.length);
      }
    }),
  );
});

test('a chunk is held until its last byte is taken', () => {
  const queue = new SendQueue();
  queue.push(Buffer.alloc(100));
  queue.push(Buffer.alloc(10));
  queue.take(99);
  assert.deepEqual([queue.bytes, queue.heldBytes], [11, 110]);
  queue.take(99);
  assert.deepEqual([queue.bytes, queue.heldBytes], [10, 10]);
  queue.take(99);
  assert.deepEqual([queue.bytes, queue.heldBytes], [0, 0]);
});
