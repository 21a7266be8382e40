import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Entry, EntryKind } from '../../raft/types.ts';
import { encodeLogChunk, readLogChunks } from './chunk-codec.ts';

const entry = (index: number, bytes = 100): Entry => ({
  index,
  term: 3,
  kind: EntryKind.Normal,
  data: Buffer.alloc(bytes, index),
});

const pieces = [
  encodeLogChunk([entry(5), entry(6, 50_000)], 1),
  encodeLogChunk([], 2),
  encodeLogChunk([entry(7, 0)], 3),
];
const bytes = Buffer.concat(pieces);

async function read(content: Buffer, blockBytes: number): Promise<(readonly Entry[])[]> {
  async function* blocks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < content.length; at += blockBytes) yield content.subarray(at, at + blockBytes);
  }
  const read: (readonly Entry[])[] = [];
  for await (const entries of readLogChunks(blocks())) read.push(entries);
  return read;
}

test('pieces are decoded from blocks of any size', async () => {
  for (const blockBytes of [1, 33, 4096, bytes.length]) {
    assert.deepEqual(await read(bytes, blockBytes), [[entry(5), entry(6, 50_000)], [], [entry(7, 0)]]);
  }
});

test('an interrupted stream ends with its last complete piece', async () => {
  assert.equal((await read(bytes.subarray(0, bytes.length - 1), 1000)).length, 2);
  assert.equal((await read(bytes.subarray(0, 10), 1000)).length, 0);
});

test('a corrupt or missing piece is rejected', async () => {
  const changed = Buffer.from(bytes);
  changed[60_000 % bytes.length]! ^= 1;
  await assert.rejects(read(changed, 1000), /piece 1 of the log is corrupt or out of order/);
  await assert.rejects(read(Buffer.concat([pieces[0]!, pieces[2]!]), 1000), /piece 2 of the log/);
  await assert.rejects(read(Buffer.from('<html>'.repeat(10)), 1000), /piece 1 of the log/);
});

test('a reader that stops early closes the underlying stream', async () => {
  let isOpen = true;
  async function* connection(): AsyncGenerator<Buffer> {
    try {
      for (const piece of pieces) yield piece;
    } finally {
      isOpen = false;
    }
  }
  for await (const _ of readLogChunks(connection())) break;
  assert.equal(isOpen, false);
});
