/** Reads a range of keys from a restored state, without writing a snapshot file. */

import { rangeOf } from '../../node/store/commands/index.ts';
import { keysWithPrefix, rangeAfter } from '../../node/store/keys/index.ts';
import { OFFLINE_OPTIONS, Store } from '../../node/store/store.ts';
import type { Keys } from '../../node/store/types.ts';
import { type Restored, readRestoredState, type StateOptions } from './restore.ts';

export type RestoredKey = { readonly keyBytes: Buffer; readonly valueBytes: Buffer; readonly lease: string | null };

const PAGE = { limit: 1000, maxBytes: 4 << 20 } as const;

/**
 * @param use gets a function that yields the keys in order, as often as needed until `use` returns
 * @throws TargetMissed, BackupError, NewerFormat
 */
export async function withRestoredKeys(
  options: StateOptions,
  { key, isPrefix }: { readonly key: Buffer; readonly isPrefix: boolean },
  use: (read: () => AsyncIterable<RestoredKey>, restored: Restored) => Promise<void>,
): Promise<void> {
  const keys = isPrefix ? keysWithPrefix(key) : { key, rangeEnd: null };
  await readRestoredState(options, async (engine, restored) => {
    const store = await Store.open(engine, OFFLINE_OPTIONS);
    try {
      await use(() => readKeys(store, keys), restored);
    } finally {
      store.close();
    }
  });
}

async function* readKeys(store: Store, keys: Keys): AsyncGenerator<RestoredKey> {
  for (let rest = keys; ;) {
    const { items, more } = await store.reads.range({ ...rangeOf(rest), ...PAGE });
    for (const { key, value, lease } of items)
      yield { keyBytes: key, valueBytes: value, lease: lease === 0n ? null : String(lease) };
    if (!more) return;
    rest = rangeAfter(rest, items.at(-1)!.key);
  }
}
