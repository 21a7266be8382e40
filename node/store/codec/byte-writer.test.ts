import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { ByteWriter, hasOwnMemory, Slab } from './byte-writer.ts';

test("interleaved writers do not corrupt each other's records, whatever their size estimates", async () => {
  const records = fc.record({ guess: fc.nat(20_000), sizes: fc.array(fc.nat(9000), { maxLength: 4 }) });
  await fc.assert(
    fc.property(fc.array(records, { minLength: 1, maxLength: 20 }), fc.nat(4), (plan, openAtOnce) => {
      const slab = new Slab();
      const open: { writer: ByteWriter; expected: Buffer }[] = [];
      const written: { record: Buffer; expected: Buffer }[] = [];
      const finishOne = (n: number): void => {
        const [{ writer, expected }] = open.splice(n % open.length, 1) as [(typeof open)[number]];
        written.push({ record: writer.finish(), expected });
      };
      for (const [n, { guess, sizes }] of plan.entries()) {
        const writer = new ByteWriter(guess, slab);
        const parts = sizes.map((size, part) => Buffer.alloc(size, 16 * n + part));
        open.push({ writer, expected: Buffer.concat(parts) });
        for (const part of parts) writer.raw(part);
        if (open.length > openAtOnce) finishOne(n);
      }
      while (open.length > 0) finishOne(0);
      for (const { record, expected } of written) assert.ok(record.equals(expected));
      for (const { record } of written.filter((one) => hasOwnMemory(one.record))) {
        assert.notEqual(record.buffer, slab.bytes.buffer);
        assert.equal(written.filter((other) => other.record.buffer === record.buffer).length, 1);
      }
    }),
  );
});
