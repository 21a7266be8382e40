/** Test input for the bbolt writer. A test controls the shape of the tree through the sizes of keys and entries. */
import type { Bucket } from '../bolt-writer.ts';

export type TreeShape = {
  readonly count: number;
  /** Determines how many children fit into a branch page. */
  readonly keyBytes: number;
  /** Key and value together. Determines how many entries fit into a leaf page. */
  readonly entryBytes: number;
};

/** An empty bucket, and the bucket `key`, whose keys are the zero-padded numbers from 0 to `count - 1`. */
export function numberedBuckets({ count, keyBytes, entryBytes }: TreeShape): readonly Bucket[] {
  const value = Buffer.alloc(entryBytes - keyBytes, 'v');
  return [
    { name: 'empty', entries: async function* () {} },
    {
      name: 'key',
      entries: async function* () {
        for (let n = 0; n < count; n += 1) yield [{ key: Buffer.from(String(n).padStart(keyBytes, '0')), value }];
      },
    },
  ];
}
