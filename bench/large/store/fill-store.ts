/** Writes many keys in shuffled order, 100 per transaction, as fast as the members accept them. */
import type { RunningCluster } from '../../etcd/member-process.ts';
import { waitFor, withClients } from '../members.ts';
import { makeValue } from './values.ts';

export const KEYS_PREFIX = 'data/';
const KEYS_PER_TRANSACTION = 100;
const WRITERS = 16;
/** Coprime with any round number of keys, so that each key is written exactly once. */
const STRIDE = 7_368_787;

export type Filled = { readonly slowestMs: number; readonly repeated: number };

export type Content = {
  readonly keys: number;
  /** The n-th key, and the size of its value. */
  readonly keyOf: (n: number) => string | Buffer;
  readonly valueBytes: (n: number) => number;
};

export async function fillStore(cluster: RunningCluster, { keys, keyOf, valueBytes }: Content): Promise<Filled> {
  let next = 0;
  let slowestMs = 0;
  let repeated = 0;
  await withClients(cluster.members, async (clients) => {
    const write = async (writer: number): Promise<void> => {
      const client = clients[writer % clients.length]!;
      while (next < keys) {
        const from = next;
        next = Math.min(keys, from + KEYS_PER_TRANSACTION);
        const items = Array.from({ length: next - from }, (_, i) => {
          const n = ((from + i) * STRIDE) % keys;
          return { key: keyOf(n), value: makeValue(n, valueBytes(n)) };
        });
        const startedMs = performance.now();
        await waitFor(cluster, 'a transaction to be accepted', () =>
          client.putAll(items).then(
            () => true,
            () => {
              // Overloaded members may reject writes or let them time out.
              repeated += 1;
              return null;
            },
          ),
        );
        slowestMs = Math.max(slowestMs, performance.now() - startedMs);
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)));
  });
  return { slowestMs, repeated };
}

export function keyOf(n: number): string {
  return `${KEYS_PREFIX}${String(n).padStart(9, '0')}`;
}
