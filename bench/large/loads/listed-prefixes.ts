/**
 * Lists each prefix in turn and deletes most of its keys. A member that caches range results must free the deleted
 * keys, or its memory grows.
 */

import { endOf } from '../../client/etcd-client.ts';
import type { Load } from '../load.ts';
import { followerOf, residentMiB, withEtcdClient } from '../members.ts';
import { makeValue } from '../store/values.ts';

const KEYS = 1000;
const KEYS_PER_TRANSACTION = 100;
const VALUE_BYTES = 1000;

export const listedPrefixes: Load = {
  name: 'listed-prefixes',
  describe: (prefixes) => `${prefixes} prefixes of ${KEYS} keys are listed, and all but one of their keys deleted`,
  size: 200,
  startsWith: 'nothing',
  run: async (cluster, prefixes, report) => {
    const member = await followerOf(cluster);
    await withEtcdClient(member, async (client) => {
      for (let n = 0; n < prefixes; n++) {
        const prefix = `listed/${n}/`;
        const keyOf = (key: number): string => `${prefix}${String(key).padStart(6, '0')}`;
        for (let from = 0; from < KEYS; from += KEYS_PER_TRANSACTION) {
          await client.putAll(
            Array.from({ length: KEYS_PER_TRANSACTION }, (_, i) => {
              return { key: keyOf(from + i), value: makeValue(from + i, VALUE_BYTES) };
            }),
          );
        }
        const { kvs } = await client.range(prefix, { range_end: endOf(prefix) });
        const deleted = await client.deleteFrom(keyOf(1), prefix);
        if (kvs.length !== KEYS || deleted !== KEYS - 1) {
          throw new Error(`listed ${kvs.length} and deleted ${deleted} of ${KEYS} keys`);
        }
      }
      report('resident memory of the serving member', residentMiB([member]), 'MiB');
      const left = await client.count('listed/');
      if (left !== prefixes) throw new Error(`expected ${prefixes} remaining keys, found ${left}`);
    });
  },
};
