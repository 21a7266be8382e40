/**
 * Implements list-then-watch: reads the keys, then applies each change from the next revision on, so that none is
 * missed. If that revision has been compacted or the cluster was replaced, it reads the keys again.
 */
import { abortSignal, checkArgument, checkOptions, type Kinds, textOrBytes } from './arguments.ts';
import { type Bytes, jsonField } from './bytes.ts';
import type { Caller } from './caller.ts';
import { rangeOfKey, readCursor, type WatchedKeys } from './cursor.ts';
import { QuorateError, type QuorateErrorCode } from './errors.ts';
import type { KeyValue } from './key-value.ts';
import { readPages } from './requests.ts';
import { isTransientError } from './retry.ts';
import { waitMs } from './wait.ts';
import { Watch } from './watch.ts';

export type FollowOptions = {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
};

type Followed = WatchedKeys & FollowOptions;

const followOptions: Kinds<FollowOptions & { key: Bytes; prefix: Bytes }> = {
  key: textOrBytes,
  prefix: textOrBytes,
  signal: abortSignal,
};

/** The delay before retrying unavailable members. */
const PAUSE_MS = 500;

/** The errors after which the revision that was read is no longer valid. */
const OUTDATED: ReadonlySet<QuorateErrorCode> = new Set(['compacted', 'future_revision', 'history_changed']);

/** Yields the key, or all keys with the prefix, initially and after each revision that changes them. */
export async function* follow(
  caller: Caller,
  options: Followed,
): AsyncGenerator<KeyValue | null | ReadonlyMap<string, KeyValue>, void, void> {
  checkOptions(options, followOptions);
  // Reject an undefined key or prefix, which would select all keys.
  if ('key' in options) checkArgument('key', options.key, textOrBytes);
  else checkArgument('prefix', options.prefix, textOrBytes);
  for await (const items of states(caller, options)) {
    yield 'key' in options ? (items.values().next().value ?? null) : items;
  }
}

async function* states(caller: Caller, options: Followed): AsyncGenerator<ReadonlyMap<string, KeyValue>, void, void> {
  const { signal } = options;
  const isOver = () => signal?.aborted === true;
  for (let hasBegun = false; !isOver(); ) {
    try {
      // Identify the history first, so that the watch also notices a cluster that is replaced during the read.
      const { history } = await readCursor(caller, options, signal);
      const { items, revision } = await read(caller, options);
      hasBegun = true;
      yield items;
      const watch = new Watch(caller, { ...options, startRevision: revision + 1 }, { revision, history });
      for await (const { events } of watch) {
        for (const { type, item } of events) {
          if (type === 'put') items.set(nameOf(item), item);
          else items.delete(nameOf(item));
        }
        yield items;
      }
    } catch (error) {
      if (isOver()) return;
      if (error instanceof QuorateError && OUTDATED.has(error.code)) continue;
      // Like a watch, this retries unavailable members indefinitely, but only after the first successful read.
      if (!hasBegun || !(error instanceof QuorateError) || !isTransientError(error)) throw error;
      await waitMs(PAUSE_MS, signal).catch(() => undefined);
    }
  }
}

async function read(caller: Caller, options: Followed): Promise<{ items: Map<string, KeyValue>; revision: number }> {
  const items = new Map<string, KeyValue>();
  let revision = 0;
  const range = 'key' in options ? rangeOfKey(options.key) : { prefix: options.prefix };
  for await (const page of readPages(caller, { ...range, signal: options.signal })) {
    revision = page.revision;
    for (const item of page.items) items.set(nameOf(item), item);
  }
  return { items, revision };
}

/**
 * Returns the key as text, for use as a map key. A binary key is encoded in base64 and prefixed with an unpaired
 * surrogate, so it cannot collide with a UTF-8 key.
 */
function nameOf({ keyBytes }: KeyValue): string {
  const { key, key_base64 } = jsonField('key', keyBytes);
  return key ?? `\ud800${key_base64}`;
}
