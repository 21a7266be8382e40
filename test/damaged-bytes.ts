import fc from './fast-check.ts';

/** Valid input after a few changed, inserted or removed bytes. It gets further into a parser than random bytes do. */
export function damagedBytes(valid: Uint8Array): fc.Arbitrary<Buffer> {
  const edit = fc.record({
    at: fc.noBias(fc.nat(valid.length)),
    removedCount: fc.oneof({ arbitrary: fc.nat(2), weight: 9 }, fc.constant(valid.length)),
    inserted: fc.uint8Array({ maxLength: 2 }),
  });
  return fc
    .array(edit, { minLength: 1, maxLength: 3 })
    .map((edits) =>
      edits.reduce<Buffer>(
        (bytes, { at, removedCount, inserted }) =>
          Buffer.concat([bytes.subarray(0, at), inserted, bytes.subarray(at + removedCount)]),
        Buffer.from(valid),
      ),
    );
}
