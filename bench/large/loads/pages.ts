/**
 * Lists many keys page by page at one revision, as kube-apiserver does. The list is cold: it is the first read of these
 * keys, and nothing warms the page cache.
 */
import { endOf } from '../../client/etcd-client.ts';
import type { Load } from '../load.ts';
import { followerOf, secondsSince, withEtcdClient } from '../members.ts';
import { KEYS_PREFIX, keyOf } from '../store/fill-store.ts';

const PAGES = 50;
const PAGE_KEYS = 1000;

export const pages: Load = {
  name: 'pages',
  describe: (keys) => `${PAGES} pages of ${PAGE_KEYS} of ${keys} keys are listed, without a warm-up`,
  size: 10_000_000,
  startsWith: 'keys',
  run: async (cluster, keys, report) => {
    await withEtcdClient(await followerOf(cluster), async (client) => {
      let from: Buffer = Buffer.from(KEYS_PREFIX);
      let revision = 0n;
      let listed = 0;
      let slowestMs = 0;
      const startedMs = performance.now();
      for (let page = 0; page < PAGES && listed < keys; page++) {
        const askedMs = performance.now();
        const { header, kvs } = await client.range(from, { range_end: endOf(KEYS_PREFIX), limit: PAGE_KEYS, revision });
        slowestMs = Math.max(slowestMs, performance.now() - askedMs);
        for (const { key } of kvs) {
          if (key.toString() !== keyOf(listed)) throw new Error(`expected ${keyOf(listed)} in the list, found ${key}`);
          listed += 1;
        }
        revision = header.revision;
        from = Buffer.concat([kvs.at(-1)!.key, Buffer.from([0])]);
      }
      report('all pages', secondsSince(startedMs), 's');
      report('slowest page', slowestMs, 'ms');
    });
  },
};
