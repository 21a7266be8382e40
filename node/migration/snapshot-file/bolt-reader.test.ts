import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import type { DiskFile } from '../../data-directory/disk.ts';
import { BRANCH, ELEMENT_BYTES, type Entry, META_CHECKSUM, PAGE_HEAD_BYTES } from './bolt-pages.ts';
import { BoltReader, readMeta } from './bolt-reader.ts';
import { boltFile } from './bolt-writer.ts';
import { entriesOf } from './etcd-users.ts';

function fileOf(entries: readonly Entry[]): Promise<Buffer> {
  return buffer(
    boltFile([
      {
        name: 'key',
        entries: async function* () {
          yield entries;
        },
      },
    ]),
  );
}

async function readKeyBucket(bytes: Buffer): Promise<Entry[]> {
  const file = { read: async (at: number, length: number) => bytes.subarray(at, at + length) } as DiskFile;
  return entriesOf(new BoltReader(file, (await readMeta(file))!).bucket('key'));
}

test('leaves are yielded in the order of their branch, wherever they are in the file', async () => {
  // Each entry has its own leaf, with up to 11 overflow pages.
  const entries = Array.from({ length: 100 }, (_, n) => ({
    key: Buffer.of(n),
    value: Buffer.alloc(4000 * (1 + (n % 12)), n),
  }));
  const bytes = await fileOf(entries);
  // Only the page that lists the buckets follows the branch.
  const branch = bytes.subarray(-2 * 4096);
  assert.equal(branch.readUInt16LE(8), BRANCH);
  const pointerOf = (n: number): number => PAGE_HEAD_BYTES + n * ELEMENT_BYTES + 8;
  const order = entries.map((_, n) => (n * 37) % entries.length);
  const original = Buffer.from(bytes);
  let number = Number(branch.readBigUInt64LE(pointerOf(0)));
  for (const n of order) {
    const start = Number(branch.readBigUInt64LE(pointerOf(n))) * 4096;
    const pageCount = 1 + original.readUInt32LE(start + 12);
    original.copy(bytes, number * 4096, start, start + pageCount * 4096);
    bytes.writeBigUInt64LE(BigInt(number), number * 4096);
    branch.writeBigUInt64LE(BigInt(number), pointerOf(n));
    number += pageCount;
  }
  assert.deepEqual(await readKeyBucket(bytes), entries);
});

/** A file with two keys in each leaf, in which the leaf of the keys 40 and 50 holds other keys. */
async function withStaleLeaf(...staleKeys: [number, number]): Promise<Buffer> {
  const entries = [10, 20, 40, 50, 70, 80].map((n) => ({ key: Buffer.of(n), value: Buffer.alloc(2000) }));
  const bytes = await fileOf(entries);
  const leaf = bytes.subarray(4 * 4096);
  for (const [n, key] of staleKeys.entries()) leaf[PAGE_HEAD_BYTES + 2 * ELEMENT_BYTES + n * 2001] = key;
  return bytes;
}

test('a leaf is accepted if its keys lie between its branch key and the next', async () => {
  const entries = await readKeyBucket(await withStaleLeaf(41, 69));
  assert.deepEqual(
    entries.map(({ key }) => key[0]),
    [10, 20, 41, 69, 70, 80],
  );
});

for (const [staleKeys, message] of [
  [[30, 50], /page 4 begins before its key in the branch page\. Save a new snapshot/],
  [[50, 40], /a key in page 4 is out of order/],
  [[40, 40], /a key in page 4 is out of order/],
  [[40, 70], /a key in page 5 is out of order/],
] as const) {
  test(`a leaf with the keys ${staleKeys.join(' and ')} instead of 40 and 50 is refused`, async () => {
    await assert.rejects(readKeyBucket(await withStaleLeaf(staleKeys[0], staleKeys[1])), {
      name: 'SnapshotDamaged',
      message,
    });
  });
}

test('a file is accepted with one torn meta page, and refused with two', async () => {
  const entries = [{ key: Buffer.of(1), value: Buffer.of(2) }];
  const withTornPages = async (...pages: number[]): Promise<Buffer> => {
    const bytes = await fileOf(entries);
    for (const page of pages) bytes.writeBigUInt64LE(0n, page * 4096 + META_CHECKSUM);
    return bytes;
  };
  assert.deepEqual(await readKeyBucket(await withTornPages(0)), entries);
  // The first page describes the previous state, which is empty.
  assert.deepEqual(await readKeyBucket(await withTornPages(1)), []);
  await assert.rejects(readKeyBucket(await withTornPages(0, 1)), /both meta pages are damaged\. Save a new snapshot/);
});
