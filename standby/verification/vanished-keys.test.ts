import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KeyValue } from '../../client/keys/key-value.ts';
import type { RangeRequest } from '../clusters/source.ts';
import { vanishedKeys } from './vanished-keys.ts';

/** Keys in order, each with its create and mod revision. */
type Content = Readonly<Record<string, readonly [created: number, modified: number]>>;

/** The standby is at revision 10, and returns two keys per page. */
async function vanishedOf(here: Content, there: Content, requests: RangeRequest[] = []): Promise<string[]> {
  const standby = {
    async *pages() {
      const all = Object.entries(here).map(
        ([key, [createRevision, modRevision]]) =>
          new KeyValue(key, '', { createRevision, modRevision, version: 1, lease: null }),
      );
      for (let start = 0; start < all.length; start += 2) {
        yield { items: all.slice(start, start + 2), revision: 10, count: all.length, more: start + 2 < all.length };
      }
    },
  };
  const source = {
    async range(request: RangeRequest) {
      requests.push(request);
      const items = Object.entries(there)
        .map(([key, [createRevision, modRevision]]) => ({
          key: Buffer.from(key),
          value: Buffer.alloc(0),
          createRevision,
          modRevision,
          version: 1,
          lease: 0n,
        }))
        .filter(({ key }) => key.compare(request.from) >= 0 && (request.to === null || key.compare(request.to) < 0));
      return { items, hasMore: false };
    },
  };
  const vanished: Buffer[] = [];
  for await (const keys of vanishedKeys(standby, source, 10, 20)) vanished.push(...keys);
  return vanished.map(String);
}

test('deleted and recreated keys have vanished; changed and new keys have not', async () => {
  const here = { changed: [2, 3], gone: [4, 4], remade: [5, 6], same: [7, 8] } as const;
  const there = { changed: [2, 15], new: [12, 12], remade: [14, 14], same: [7, 8], zuletzt: [16, 16] } as const;
  assert.deepEqual(await vanishedOf(here, there), ['gone', 'remade']);
});

test('a standby that lacks an earlier write of the source has another history', async () => {
  for (const here of [{ a: [2, 9], b: [3, 3] }, { b: [3, 3] }, { a: [2, 2] }] as const) {
    await assert.rejects(vanishedOf(here, { a: [2, 2], b: [3, 3] }), /the source wrote key "[ab]" at revision/);
  }
});

test('only the last range request to the source is open-ended, so that etcd does not walk its whole index for each page', async () => {
  const keys = { a: [2, 2], b: [3, 3], c: [4, 4], d: [5, 5], e: [6, 6] } as const;
  const requests: RangeRequest[] = [];
  await vanishedOf(keys, keys, requests);
  assert.deepEqual(
    requests.map(({ to }) => to?.toString() ?? null),
    ['b\0', 'd\0', null],
  );
});
