import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import type { DiskFile } from '../../data-directory/disk.ts';
import { BRANCH, ELEMENT_BYTES, PAGE_HEAD_BYTES } from './bolt-pages.ts';
import { BoltReader, readMeta } from './bolt-reader.ts';
import { boltFile } from './bolt-writer.ts';

test('leaves are yielded in the order of their branch, wherever they are in the file', async () => {
  // Each entry has its own leaf, with up to 11 overflow pages.
  const entries = Array.from({ length: 100 }, (_, n) => ({
    key: Buffer.of(n),
    value: Buffer.alloc(4000 * (1 + (n % 12)), n),
  }));
  const bytes = await buffer(
    boltFile([
      {
        name: 'key',
        entries: async function* () {
          yield entries;
        },
      },
    ]),
  );
  // Only the page that lists the buckets follows the branch.
  const branch = bytes.subarray(-2 * 4096);
  assert.equal(branch.readUInt16LE(8), BRANCH);
  const pointerOf = (n: number): number => PAGE_HEAD_BYTES + n * ELEMENT_BYTES + 8;
  const order = entries.map((_, n) => (n * 37) % entries.length);
  const shuffled = order.map((n) => branch.readBigUInt64LE(pointerOf(n)));
  for (const [n, page] of shuffled.entries()) branch.writeBigUInt64LE(page, pointerOf(n));

  const file = { read: async (at: number, length: number) => bytes.subarray(at, at + length) } as DiskFile;
  const pages: unknown[] = [];
  for await (const page of new BoltReader(file, (await readMeta(file))!).bucket('key')) pages.push(page);
  assert.deepEqual(
    pages.flat(),
    order.map((n) => entries[n]),
  );
});
