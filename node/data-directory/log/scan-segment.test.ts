import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import fc from '../../../test/fast-check.ts';
import { DataDamaged } from '../errors.ts';
import { measureBatch, writeBatch } from './batch-codec.ts';
import { type SegmentScan, scanSegment } from './scan-segment.ts';
import { SEGMENT_HEADER_BYTES } from './segment-header.ts';

const SECTOR_BYTES = 512;
const SEED = 99;

type Segment = { readonly bytes: Buffer; readonly offset: number; readonly end: number };

/** A segment with one batch for each list of values. `offset` and `end` locate the last batch. */
function segmentOf(batches: readonly (readonly Buffer[])[], freeBytes = 600): Segment {
  let bytes = Buffer.alloc(SEGMENT_HEADER_BYTES, 1);
  let offset = 0;
  for (const [n, values] of batches.entries()) {
    const entries = values.map((data, at) => ({ index: at + 1, term: 1, kind: 0 as const, data }));
    const hardState = { term: 3, vote: 3, commit: 3 };
    const measured = measureBatch({ kept: null, hardState, configuration: null, entries }, 300);
    offset = bytes.length;
    bytes = Buffer.concat([bytes, ...writeBatch(Buffer.alloc(measured.copiedBytes), measured, n + 1, SEED, offset)]);
  }
  return { bytes: Buffer.concat([bytes, Buffer.alloc(freeBytes)]), offset, end: bytes.length };
}

function scan(bytes: Buffer, isNewest = true): SegmentScan {
  return scanSegment({ file: 'segment', bytes, seed: SEED, previousSequence: 0, isNewest });
}

const text = (length: number): Buffer => Buffer.alloc(length, 'k');
/** Runs of zeros and of other bytes, some of which are longer than a sector. */
const value = fc
  .array(fc.tuple(fc.nat(1200), fc.constantFrom(0, 0, 1, 255)), { maxLength: 3 })
  .map((runs) => Buffer.concat(runs.map(([length, byte]) => Buffer.alloc(length, byte))));

test('a last batch is torn whichever of its sectors are lost, at any alignment', () => {
  for (let padding = 0; padding < SECTOR_BYTES; padding++) {
    const { bytes, offset, end } = segmentOf([[text(padding)], [text(400), Buffer.alloc(600), text(1)]]);
    const first = offset - (offset % SECTOR_BYTES);
    for (let lost = 1; lost < 16; lost++) {
      const torn = Buffer.from(bytes);
      for (let n = 0, at = first; at < end; n++, at += SECTOR_BYTES) {
        if (lost & (1 << n)) torn.fill(0, Math.max(offset, at), at + SECTOR_BYTES);
      }
      assert.equal(scan(torn).end, torn.equals(bytes) ? end : offset, `padding ${padding}, sectors ${lost}`);
    }
  }
});

test('a last batch is torn wherever its write ended, whatever its values are', async () => {
  await fc.assert(
    fc.property(fc.nat(SECTOR_BYTES), fc.array(value, { maxLength: 3 }), (padding, values) => {
      const { bytes, offset, end } = segmentOf([[text(padding)], values]);
      for (let at = bytes.findLastIndex((byte) => byte !== 0); at >= offset; at--) {
        assert.equal(scan(bytes.fill(0, at, end)).end, offset);
      }
    }),
    { numRuns: 20 },
  );
});

test('a batch that was growing its file is torn, even if only zeros are missing', () => {
  const { bytes, offset, end } = segmentOf([[text(100), Buffer.alloc(700)]], 0);
  for (let length = offset; length < end; length++) assert.equal(scan(bytes.subarray(0, length)).end, offset);
  assert.equal(scan(bytes).end, end);
});

test('any flipped bit in the last batch is corruption, even beside sectors of zeros', () => {
  for (const values of [[], [text(20)], [text(3), Buffer.alloc(1100), text(3), Buffer.alloc(40)]]) {
    for (const padding of [0, 360]) {
      const { bytes, offset, end } = segmentOf([[text(padding)], values]);
      for (let at = offset; at < end; at++) {
        for (let bit = 0; bit < 8; bit++) {
          bytes[at]! ^= 1 << bit;
          // A write that ended just before this byte would have left the same sector.
          const isEndOfSector = bytes.subarray(at, at - (at % SECTOR_BYTES) + SECTOR_BYTES).every((byte) => !byte);
          if (!isEndOfSector) assert.throws(() => scan(bytes), DataDamaged, `byte ${at - offset}, bit ${bit}`);
          bytes[at]! ^= 1 << bit;
        }
      }
    }
  }
});

test('a flipped bit in the only batch of a segment is corruption', () => {
  const { bytes, end } = segmentOf([[text(20)]], 0);
  bytes[end - 5]! ^= 2;
  assert.throws(() => scan(bytes), /batch 1 is corrupt, and an interrupted write cannot explain/);
});

test('a lost sector is corruption if a batch or a segment follows it', () => {
  const { bytes } = segmentOf([[text(2000)], [text(1)]]);
  assert.throws(() => scan(bytes.fill(0, 512, 1024)), /batch 1 is corrupt, and batch 2 follows it/);
  assert.throws(() => scan(segmentOf([[text(2000)]]).bytes.fill(0, 512, 1024), false), /later segments follow it/);
});

test('a batch of a release before 0.4.0 is read, and discarded if it is torn', () => {
  const { bytes, offset, end } = segmentOf([[text(1)], [text(2000)]]);
  bytes.writeUInt32LE(0, offset + 28);
  bytes.writeUInt32LE(crc32(bytes.subarray(offset + 8, end), SEED), offset + 4);
  assert.equal(scan(bytes).end, end);
  assert.equal(scan(bytes.fill(0, 1024, 1536)).end, offset);
});
