/**
 * Implements list-then-watch: reads the keys, then applies each change from the next revision on, so that none is
 * missed. If that revision has been compacted or the cluster was replaced, it reads the keys again.
 *
 * A cluster that was rolled back looks unchanged once new writes have passed the old revision. So after a long gap, the
 * keys are compared with the cluster's keys at the last delivered revision. If they match, the watch can resume.
 */
import { abortSignal, checkOptions, type Kinds, textOrBytes } from '../arguments.ts';
import { type Bytes, jsonField } from '../bytes.ts';
import { type Caller, type InternalCallOptions, IS_ESTABLISHED, ON_FAILURE } from '../calls/caller.ts';
import { type FailureListener, isOutage } from '../calls/retry.ts';
import { HistoryChangedError, QuorateError, type QuorateErrorCode } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { rangeOfKey, readPages } from '../keys/reads.ts';
import { waitMs } from '../wait.ts';
import { readCursor, type WatchedKeys, watchedKeysOf } from './cursor.ts';
import { interruptible } from './interruptible.ts';
import { type Connection, Watch } from './watch.ts';

export type FollowOptions = {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
};

/** The keys of the map that changed since it was last yielded. They are `Unknown` if all keys have been read again. */
export type ChangedKeys = readonly string[] | 'Unknown';

export type FollowObserver = Pick<Connection, 'onStreaming'> & {
  /** Called just before each yield. */
  readonly onState?: (revision: number, changedKeys: ChangedKeys) => void;
  /** Receives each failed attempt of a read that is still retrying. */
  readonly onFailure?: FailureListener;
};

/** The key of an internal option. */
export const OBSERVER: unique symbol = Symbol('observer');
export type ObservedFollowOptions = FollowOptions & { readonly [OBSERVER]?: FollowObserver };

/** The key of an internal option, which selects the items to keep in the map. The others count as absent. */
export const KEEPS: unique symbol = Symbol('keeps');
export type FilteredFollowOptions = FollowOptions & { readonly [KEEPS]?: (item: KeyValue) => boolean };

type Items = ReadonlyMap<string, KeyValue>;
type State = { readonly items: Items; readonly revision: number; readonly changedKeys: ChangedKeys };
type Followed = WatchedKeys & ObservedFollowOptions & FilteredFollowOptions;
type Selection = WatchedKeys & { readonly keeps: (item: KeyValue) => boolean };

const followOptions: Kinds<FollowOptions & { key: Bytes; prefix: Bytes }> = {
  key: textOrBytes,
  prefix: textOrBytes,
  signal: abortSignal,
};

/** The delay before retrying unavailable members. */
const PAUSE_MS = 500;
/** Spreads the reads of all clients that reconnect after an outage. */
const LONGEST_JITTER_MS = 3_000;

/** The errors after which the revision that was read is no longer valid. */
const OUTDATED: ReadonlySet<QuorateErrorCode> = new Set(['compacted', 'future_revision', 'history_changed']);

/** Yields the key, or all keys with the prefix, initially and after each revision that changes them. */
export function follow(
  caller: Caller,
  options: Followed,
): AsyncGenerator<KeyValue | null | ReadonlyMap<string, KeyValue>, void, void> {
  return interruptible(options, async function* (signal) {
    checkOptions(options, followOptions);
    const keys = watchedKeysOf(options);
    const { [KEEPS]: keeps = () => true, [OBSERVER]: observer = {} } = options;
    for await (const { items, revision, changedKeys } of states(caller, { ...keys, signal }, keeps, observer)) {
      observer.onState?.(revision, changedKeys);
      yield 'key' in options ? (items.values().next().value ?? null) : items;
    }
  });
}

async function* states(
  caller: Caller,
  options: Followed,
  keeps: Selection['keeps'],
  { onStreaming, onFailure = () => {} }: FollowObserver,
): AsyncGenerator<State, void, void> {
  const { signal } = options;
  const selection = { ...options, keeps };
  const isOver = () => signal?.aborted === true;
  const connection: Connection = { isEstablished: false, onStreaming };
  const call = (): InternalCallOptions => ({
    signal,
    [IS_ESTABLISHED]: connection.isEstablished,
    [ON_FAILURE]: onFailure,
  });
  /** The yielded keys, while a gap has left them in doubt. */
  let unverified: Items | null = null;
  for (let hasStarted = false; !isOver();) {
    try {
      // Identify the history first, so that the watch also notices a cluster that is replaced during the read.
      const { history } = await readCursor(caller, options, call());
      const { items, revision, isUnchanged } = await read(caller, selection, call(), unverified);
      hasStarted = true;
      unverified = null;
      const verify = async (atRevision: number): Promise<void> => {
        unverified = items;
        await waitMs(LONGEST_JITTER_MS * Math.random(), signal);
        if (!(await read(caller, selection, call(), items, atRevision)).isUnchanged)
          throw new HistoryChangedError(`the keys at revision ${atRevision} have changed`);
        unverified = null;
      };
      const origin = { known: { revision, history }, verify, connection };
      // The watch connects only after the yield, but the time until then counts as a gap.
      const watch = new Watch(caller, { ...options, startRevision: revision + 1 }, origin);
      if (!isUnchanged) yield { items, revision, changedKeys: 'Unknown' };
      onStreaming?.(false);
      for await (const batch of watch) {
        const changedKeys: string[] = [];
        for (const { type, item } of batch.events) {
          const name = nameOf(item);
          if (type === 'put' && keeps(item)) items.set(name, item);
          else items.delete(name);
          changedKeys.push(name);
        }
        yield { items, revision: batch.revision, changedKeys };
      }
    } catch (error) {
      if (isOver()) return;
      if (error instanceof QuorateError && OUTDATED.has(error.code)) continue;
      // Like a watch, this retries unavailable members indefinitely, but only after the first successful read.
      if (!hasStarted || !isOutage(error, connection.isEstablished)) throw error;
      await waitMs(PAUSE_MS, signal).catch(() => undefined);
    }
  }
}

/** Reads the keys, and compares them with `expected` page by page. */
async function read(
  caller: Caller,
  keys: Selection,
  call: InternalCallOptions,
  expected: Items | null,
  atRevision?: number,
): Promise<{ items: Map<string, KeyValue>; revision: number; isUnchanged: boolean }> {
  const items = new Map<string, KeyValue>();
  let revision = 0;
  let areAllExpected = true;
  const range = keys.key === undefined ? { prefix: keys.prefix } : rangeOfKey(keys.key);
  for await (const page of readPages(caller, { ...range, ...call, revision: atRevision, count: false })) {
    revision = page.revision;
    for (const item of page.items.filter(keys.keeps)) {
      const name = nameOf(item);
      items.set(name, item);
      areAllExpected &&= JSON.stringify(item) === JSON.stringify(expected?.get(name));
    }
  }
  return { items, revision, isUnchanged: areAllExpected && items.size === expected?.size };
}

/**
 * Returns the key as text, for use as a map key. A binary key is encoded in base64 and prefixed with an unpaired
 * surrogate, so it cannot collide with a UTF-8 key.
 */
function nameOf({ keyBytes }: KeyValue): string {
  const { key, key_base64 } = jsonField('key', keyBytes);
  return key ?? `\ud800${key_base64}`;
}
