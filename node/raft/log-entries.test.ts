// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { collectGarbage } from '../../test/harness/collect-garbage.ts';
import { LogEntries } from './log-entries.ts';
import { type Entry, EntryKind } from './types.ts';

function entryOf(index: number, change: Partial<Entry> = {}): Entry {
  return { term: 1, index, kind: EntryKind.Normal, data: Uint8Array.of(index % 256, index >> 8), ...change };
}

function holding(entries: readonly Entry[]): LogEntries {
  const held = new LogEntries(entries[0]!.index - 1);
  for (const entry of entries) held.push(entry);
  return held;
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, n) => from + n);

test('packing preserves entries of any size, term and kind', () => {
  const entries = [
    ...range(1, 2000).map((index) => entryOf(index)),
    entryOf(2001, { data: new Uint8Array(200_000).fill(7) }),
    entryOf(2002, { kind: EntryKind.Configuration, data: new Uint8Array(0) }),
    entryOf(2003, { term: 5, data: new Uint8Array(60_000).fill(8) }),
    entryOf(2004, { term: 5, data: new Uint8Array(60_000).fill(9) }),
  ];
  const held = holding(entries);
  held.pack(1500);
  held.pack(2003);
  held.pack(10);
  for (const entry of entries) {
    assert.deepEqual(held.at(entry.index), entry);
    assert.equal(held.termAt(entry.index), entry.term);
    assert.equal(held.kindAt(entry.index), entry.kind);
  }
  assert.equal(held.at(0), undefined);
  assert.equal(held.at(2005), undefined);
  assert.equal(held.lastIndex, 2004);
});

test('reusing a block does not change entries that were already returned', () => {
  const held = holding(range(1, 600).map((index) => entryOf(index)));
  held.pack(600);
  const taken = held.at(7)!;
  held.dropThrough(600);
  for (const index of range(601, 1200)) held.push(entryOf(index, { data: Uint8Array.of(255, 255) }));
  held.pack(1200);
  assert.deepEqual(taken, entryOf(7));
  assert.deepEqual(held.at(1200)?.data, Uint8Array.of(255, 255));
  assert.equal(held.at(600), undefined);
});

test('entries can be dropped from both ends', () => {
  const held = holding(range(1, 1000).map((index) => entryOf(index)));
  held.pack(700);
  held.truncateFrom(900);
  assert.equal(held.lastIndex, 899);
  held.push(entryOf(900, { term: 2 }));
  assert.equal(held.termAt(900), 2);
  held.dropThrough(100);
  assert.deepEqual([held.at(100), held.termAt(100), held.kindAt(100)], [undefined, undefined, undefined]);
  assert.deepEqual(held.at(101), entryOf(101));
  held.dropThrough(800);
  assert.equal(held.at(700), undefined);
  assert.deepEqual(held.at(801), entryOf(801));
  held.dropThrough(900);
  assert.equal(held.lastIndex, 900);
  held.push(entryOf(901));
  assert.deepEqual(held.at(901), entryOf(901));
});

test('entries of many terms use no more memory than their accounted size', () => {
  const terms = 4096;
  const held = holding(range(1, terms).map((index) => entryOf(index, { term: index, data: new Uint8Array(0) })));
  const before = process.memoryUsage().arrayBuffers;
  held.pack(terms);
  const bytes = process.memoryUsage().arrayBuffers - before;
  assert.ok(bytes <= 1 << 20, `${bytes} bytes`);
  for (const index of [1, 2, 2048, 2049, terms]) assert.equal(held.termAt(index), index);
});

const KIB = 1024;

test('large entries that fill one buffer together are not copied', () => {
  const message = Buffer.alloc(400 * KIB);
  const held = holding(
    range(0, 3).map((n) => entryOf(n + 1, { data: message.subarray(n * 100 * KIB, (n + 1) * 100 * KIB) })),
  );
  for (const index of range(1, 4)) {
    held.pack(index);
    assert.ok(held.at(index)!.data.buffer === message.buffer, `entry ${index} was copied`);
  }
});

test('a large entry does not pin the small entries of its buffer, which are copied', () => {
  const message = Buffer.alloc(400 * KIB);
  const small = range(2, 7).map((index) =>
    entryOf(index, { data: message.subarray(index * 50 * KIB, (index + 1) * 50 * KIB) }),
  );
  const held = holding([entryOf(1, { data: message.subarray(0, 100 * KIB) }), ...small]);
  held.pack(7);
  assert.equal(held.at(1)!.data.buffer.byteLength, 100 * KIB);
});

const wasteful: Readonly<Record<string, (index: number) => Uint8Array>> = {
  'entries that each fill a block': (index) => Buffer.alloc(33 * KIB, index),
  'small entries between large ones': (index) => Buffer.alloc(index % 2 === 0 ? 65 * KIB : 10, index),
  'large entries in larger buffers': (index) => Buffer.alloc(500 * KIB, index).subarray(0, 100 * KIB),
};

for (const [what, dataOf] of Object.entries(wasteful)) {
  test(`${what} use little more memory than their data`, async () => {
    const before = await bufferBytes();
    const held = new LogEntries(0);
    let dataBytes = 0;
    for (const index of range(1, 100)) {
      held.push(entryOf(index, { data: dataOf(index) }));
      dataBytes += held.at(index)!.data.length;
      held.pack(index);
    }
    const bytes = (await bufferBytes()) - before;
    assert.ok(bytes > dataBytes / 2 && bytes < 1.2 * dataBytes, `${bytes} bytes for ${dataBytes}`);
    for (const index of range(1, 100)) assert.equal(Buffer.compare(held.at(index)!.data, dataOf(index)), 0);
  });
}

async function bufferBytes(): Promise<number> {
  // Buffers are freed by their finalizers, in a later event loop iteration.
  for (let n = 0; n < 3; n += 1) {
    collectGarbage();
    await new Promise(setImmediate);
  }
  return process.memoryUsage().arrayBuffers;
}
