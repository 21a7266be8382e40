import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SnapshotHeader } from '../types.ts';
import { afterChunk, CHAIN_BEGIN, encodeHeaderChunk, encodeRowsChunk } from './chunks.ts';
import { verifiedChunks } from './verified-chunks.ts';

function snapshot(): Buffer[] {
  const header = encodeHeaderChunk({ format: 1, revision: 7 } as unknown as SnapshotHeader);
  const rows = [{ key: Buffer.from('a'), value: Buffer.alloc(300, 1) }];
  const first = encodeRowsChunk(rows, false, afterChunk(header, CHAIN_BEGIN));
  const last = encodeRowsChunk(rows, true, afterChunk(first, afterChunk(header, CHAIN_BEGIN)));
  return [header, first, last];
}

async function* inPieces(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function passed(bytes: Buffer, size: number): Promise<{ written: Buffer; error: Error | null }> {
  const written: Buffer[] = [];
  try {
    for await (const chunk of verifiedChunks(inPieces(bytes, size))) written.push(Buffer.from(chunk.bytes));
    return { written: Buffer.concat(written), error: null };
  } catch (error) {
    return { written: Buffer.concat(written), error: error as Error };
  }
}

test('a complete snapshot passes through unchanged, however the stream is split', async () => {
  const whole = Buffer.concat(snapshot());
  for (const size of [1, 47, 48, 333, whole.length]) {
    const { written, error } = await passed(whole, size);
    assert.equal(error, null);
    assert.ok(written.equals(whole), `cut at ${size}`);
  }
});

test('an interrupted or corrupt stream fails before the last chunk, so its output never looks complete', async () => {
  const [header, first, last] = snapshot() as [Buffer, Buffer, Buffer];
  const whole = Buffer.concat([header, first, last]);
  const truncatePrefix = await passed(whole.subarray(0, whole.length - 1), 100);
  assert.match(truncatePrefix.error?.message ?? '', /ends before its last chunk/);
  assert.ok(truncatePrefix.written.equals(Buffer.concat([header, first])));
  const flipped = Buffer.from(whole);
  flipped[flipped.length - 1]! ^= 1;
  const changed = await passed(flipped, 100);
  assert.match(changed.error?.message ?? '', /does not match its hash/);
  assert.ok(changed.written.length < whole.length);
  assert.match(
    (await passed(Buffer.concat([whole, header]), 1000)).error?.message ?? '',
    /trailing data after its last chunk/,
  );
});
