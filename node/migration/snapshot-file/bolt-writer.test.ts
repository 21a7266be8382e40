import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { BRANCH } from './bolt-pages.ts';
import { type Bucket, boltFile } from './bolt-writer.ts';
import { numberedBuckets } from './testing/numbered-buckets.ts';

test('the first page, which describes an empty state, is streamed while pages are counted', async () => {
  const value = Buffer.alloc(256 * 1024);
  let walks = 0;
  const buckets: readonly Bucket[] = [
    { name: 'empty', entries: async function* () {} },
    {
      name: 'large',
      entries: async function* () {
        walks += 1;
        for (let n = 100; n < 400; n += 1) yield [{ key: Buffer.from(`${n}`), value }];
      },
    },
  ];
  const sent: Buffer[] = [];
  const bytesSent = (): number => Buffer.concat(sent).length;
  const pieces = boltFile(buckets);
  const take = async (): Promise<void> => void sent.push((await pieces.next()).value!);
  await take();
  assert.deepEqual([walks, bytesSent()], [0, 80]);
  while (bytesSent() < 4096) {
    const before = bytesSent();
    await take();
    if (walks === 1 && bytesSent() < 4096) assert.ok(bytesSent() - before <= 1);
  }
  // The chunk that completes the first page includes the second meta page and the freelist. The data follows.
  const signs = sent.filter(({ length }) => length === 1).length;
  assert.ok(signs >= 4, `${signs} bytes while 75 MB were counted`);
  await take();
  const file = Buffer.concat(sent);
  const stateOn = (page: number): bigint[] => [32, 56, 64].map((at) => file.readBigUInt64LE(page * 4096 + at));
  const [earlier, later] = [stateOn(0), stateOn(1)];
  assert.deepEqual(earlier, [3n, 4n, 2n]);
  assert.ok(later[0]! > 19_000n && later[1] === later[0]! + 1n && later[2] === 3n, `${later}`);
  const root = file.subarray(3 * 4096);
  assert.deepEqual([root.readUInt16LE(8), root.readUInt16LE(10)], [2, 0], 'a leaf without elements');
  await pieces.return();
});

/** The number of children of each branch page. The first three pages belong to no tree. */
function branchSizes(file: Buffer): number[] {
  const sizes: number[] = [];
  for (let at = 3 * 4096; at < file.length; at += (1 + file.readUInt32LE(at + 12)) * 4096) {
    if (file.readUInt16LE(at + 8) === BRANCH) sizes.push(file.readUInt16LE(at + 10));
  }
  return sizes;
}

// Each entry fills a leaf. A branch holds 123 of etcd's 17-byte keys, 4 keys of 1,000 bytes and 1 key of 3,000 bytes.
for (const { keyBytes, from, to } of [
  { keyBytes: 17, from: 120, to: 126 },
  { keyBytes: 17, from: 243, to: 249 },
  { keyBytes: 1000, from: 2, to: 90 },
  { keyBytes: 3000, from: 2, to: 20 },
]) {
  test(`every branch has at least two children with ${from} to ${to} keys of ${keyBytes} bytes`, async () => {
    for (let count = from; count <= to; count += 1) {
      const sizes = branchSizes(await buffer(boltFile(numberedBuckets({ count, keyBytes, entryBytes: 4000 }))));
      assert.ok(Math.min(...sizes) >= 2, `${count} keys: branches with ${sizes} children`);
      const children = sizes.reduce((sum, size) => sum + size, 0);
      assert.equal(children, count + sizes.length - 1, 'every page except the root has one parent');
    }
  });
}
