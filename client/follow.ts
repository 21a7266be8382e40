/**
 * Implements list-then-watch: reads the keys, then applies each change from the next revision on, so that none is
 * missed. If that revision has been compacted, it reads the keys again.
 */
import { abortSignal, checkArgument, checkOptions, type Kinds, textOrBytes } from './arguments.ts';
import { type Bytes, jsonField, toBytes } from './bytes.ts';
import { CompactedError, QuorateError } from './errors.ts';
import type { KeyValue } from './key-value.ts';
import type { RangeOptions } from './options.ts';
import { isTransientError } from './retry.ts';
import type { RangePage } from './transaction.ts';
import { waitMs } from './wait.ts';
import type { WatchBatch, WatchOptions } from './watch.ts';

export type FollowOptions = {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
};

/** The client methods that `follow` uses. */
type Store = {
  pages(options: RangeOptions): AsyncIterable<RangePage>;
  watch(options: WatchOptions): AsyncIterable<WatchBatch>;
};

type Followed = ({ readonly key: Bytes } | { readonly prefix: Bytes }) & FollowOptions;

const followOptions: Kinds<FollowOptions & { key: Bytes; prefix: Bytes }> = {
  key: textOrBytes,
  prefix: textOrBytes,
  signal: abortSignal,
};

/** The delay before retrying unavailable members. */
const PAUSE_MS = 500;

/** Yields the key, or all keys with the prefix, initially and after each revision that changes them. */
export async function* follow(
  store: Store,
  options: Followed,
): AsyncGenerator<KeyValue | null | ReadonlyMap<string, KeyValue>, void, void> {
  checkOptions(options, followOptions);
  // Reject an undefined key or prefix, which would select all keys.
  if ('key' in options) checkArgument('key', options.key, textOrBytes);
  else checkArgument('prefix', options.prefix, textOrBytes);
  for await (const items of states(store, options)) {
    yield 'key' in options ? (items.values().next().value ?? null) : items;
  }
}

async function* states(store: Store, options: Followed): AsyncGenerator<ReadonlyMap<string, KeyValue>, void, void> {
  const { signal } = options;
  const isOver = () => signal?.aborted === true;
  for (let hasBegun = false; !isOver(); ) {
    try {
      const { items, revision } = await read(store, options);
      hasBegun = true;
      yield items;
      for await (const { events } of store.watch({ ...options, startRevision: revision + 1 })) {
        for (const { type, item } of events) {
          if (type === 'put') items.set(nameOf(item), item);
          else items.delete(nameOf(item));
        }
        yield items;
      }
    } catch (error) {
      if (isOver()) return;
      if (error instanceof CompactedError) continue;
      // Like a watch, this retries unavailable members indefinitely, but only after the first successful read.
      if (!hasBegun || !(error instanceof QuorateError) || !isTransientError(error)) throw error;
      await waitMs(PAUSE_MS, signal).catch(() => undefined);
    }
  }
}

async function read(store: Store, options: Followed): Promise<{ items: Map<string, KeyValue>; revision: number }> {
  const items = new Map<string, KeyValue>();
  let revision = 0;
  // Unlike a get, a single-key range returns the store's revision even if the key does not exist.
  const range = 'key' in options ? { from: options.key, to: successorOf(options.key) } : { prefix: options.prefix };
  for await (const page of store.pages({ ...range, signal: options.signal })) {
    revision = page.revision;
    for (const item of page.items) items.set(nameOf(item), item);
  }
  return { items, revision };
}

/** The next key in byte order. */
function successorOf(key: Bytes): Bytes {
  if (typeof key === 'string') return `${key}\0`;
  const successor = new Uint8Array(toBytes(key).length + 1);
  successor.set(toBytes(key));
  return successor;
}

/**
 * Returns the key as text, for use as a map key. A binary key is encoded in base64 and prefixed with an unpaired
 * surrogate, so it cannot collide with a UTF-8 key.
 */
function nameOf({ keyBytes }: KeyValue): string {
  const { key, key_base64 } = jsonField('key', keyBytes);
  return key ?? `\ud800${key_base64}`;
}
