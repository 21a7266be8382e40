import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Standby } from '../clusters/cluster.ts';
import type { SourceConnection } from '../clusters/source.ts';
import { keyPairs } from './key-pairs.ts';

/** Lists each key with the clusters that have it. */
async function pair(standbyPages: readonly (readonly string[])[], sourceKeys: readonly string[]): Promise<string[]> {
  const pages = standbyPages.map((keys, index) => ({
    items: keys.map((key) => ({ keyBytes: Buffer.from(key) })),
    more: index < standbyPages.length - 1,
  }));
  const range = async ({ from, to }: { from: Buffer; to: Buffer | null }) => ({
    items: sourceKeys
      .map((key) => ({ key: Buffer.from(key) }))
      .filter(({ key }) => key.compare(from) >= 0 && (to === null || key.compare(to) < 0)),
    hasMore: false,
  });
  const pairs = await Array.fromAsync(
    keyPairs({ pages: () => pages } as unknown as Standby, { range } as unknown as SourceConnection, {
      standbyRevision: 5,
      sourceRevision: 5,
      withValues: false,
    }),
  );
  return pairs
    .flat()
    .map(
      ({ key, standby, source }) =>
        `${key.toString()} ${standby === null ? 'source' : source === null ? 'standby' : 'both'}`,
    );
}

test('each key is paired once, also if the standby returns an empty page before its last one', async () => {
  assert.deepEqual(await pair([['a'], [], ['c', 'd']], ['a', 'b', 'c']), ['a both', 'b source', 'c both', 'd standby']);
});

test("the source's keys after the standby's last key are paired, also if the last page is empty", async () => {
  assert.deepEqual(await pair([['a'], []], ['a', 'z']), ['a both', 'z source']);
});
