/**
 * A distributed lock with a fencing token. The lock alone cannot guarantee mutual exclusion, because a paused holder
 * can resume after its lease has expired. Pass `fence` to the protected resource, which must reject a value lower than
 * one it has seen. For writes to Quorate, use `compare.createRevision(lock.key, '=', lock.fence)`.
 */

import {
  abortSignal,
  callback,
  checkArgument,
  checkOptions,
  type Kinds,
  seconds,
  text,
  textOrBytes,
} from './arguments.ts';
import type { CallOptions } from './caller.ts';
import type { Client } from './client.ts';
import { QuorateError } from './errors.ts';
import type { KeyValue } from './key-value.ts';
import type { HeldLease } from './lease.ts';
import { isTransientError } from './retry.ts';
import { waitFor, waitMs } from './wait.ts';

export type LockOptions = {
  /** The TTL of the lock's lease: how long the lock stays held after its holder crashes. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** A value to store in the lock's key, which other clients can read. */
  readonly value?: string | undefined;
  /** Cancels the wait for the lock. */
  readonly signal?: AbortSignal | undefined;
};

const lockOptions: Kinds<LockOptions> = { ttlSeconds: seconds, value: textOrBytes, signal: abortSignal };

export type Lock = {
  /** The key that represents the lock while it is held. */
  readonly key: string;
  /** The fencing token, a revision that increases with each holder. */
  readonly fence: number;
  /**
   * Aborted when the lock is lost or may have been lost: its key is gone, or its lease may have expired (see
   * `HeldLease.lost`).
   */
  readonly lost: AbortSignal;
  /** Releases the lock. If the lock is already lost, this resolves immediately. */
  unlock(options?: CallOptions): Promise<void>;
};

const TTL_SECONDS = 10;
/** Limits how long a cleanup retries while members are unavailable, even with a long TTL. */
const LONGEST_UNLOCK_MS = 60_000;
const CLEANUP_WAIT_MS = 1_000;
/** Monitoring a key takes a connection. A lock that is released within this time does not open one. */
const MONITOR_DELAY_MS = 100;

/** Acquires the lock, waiting if necessary. Waiters are served in order of arrival, and each release wakes only one. */
export async function acquireLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock> {
  return (await joinQueue(client, name, options, waitForTurn))!;
}

/**
 * Acquires the lock if it is free. Returns null if another client holds it or is waiting for it. Retries while the
 * cluster is unavailable.
 */
export async function tryLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock | null> {
  checkOptions(options, lockOptions);
  // Check before joining the lock's queue of waiters. An attempt that joins and then gives up could leave its key
  // behind, and that key would make the next attempt fail too.
  if ((await lockHolder(client, name, { signal: options.signal })) !== null) return null;
  return joinQueue(client, name, options, isFirst);
}

/**
 * Acquires the lock, runs a job, and releases the lock. Rejects if the lock was lost before the job ended, even if the
 * job did not notice.
 * @param job the function to run. It receives a signal that is aborted when the lock may have been lost. Pass that
 * signal to the calls that the job makes.
 */
export async function withLock<T>(
  client: Client,
  name: string,
  job: (signal: AbortSignal, lock: Lock) => T | Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  checkArgument('the job', job, callback);
  const guarded = async (lock: Lock): Promise<T> => {
    const result = await job(lock.lost, lock);
    lock.lost.throwIfAborted();
    return result;
  };
  return whileLocked(client, name, guarded, options);
}

/** Acquires the lock, runs the job, and releases the lock. The outcome is always the job's. */
export async function whileLocked<T>(
  client: Client,
  name: string,
  job: (lock: Lock) => Promise<T>,
  options: LockOptions,
): Promise<T> {
  const lock = await acquireLock(client, name, options);
  try {
    return await job(lock);
  } finally {
    await cleanUp(lock.unlock, options.ttlSeconds ?? TTL_SECONDS);
  }
}

/**
 * Releases a lease, and never rejects. It waits briefly, so that the lock is free when a caller continues. During an
 * outage, the attempts continue in the background until the lease would expire anyway.
 */
async function cleanUp(release: Lock['unlock'], ttlSeconds: number): Promise<void> {
  const releasing = release({ timeoutMs: Math.min(LONGEST_UNLOCK_MS, ttlSeconds * 1000) });
  await waitFor(releasing, CLEANUP_WAIT_MS, () => new Error('still unlocking')).catch(() => undefined);
}

/** Returns the current holder of the lock, or null if it is free. */
export async function lockHolder(client: Client, name: string, options: CallOptions = {}): Promise<KeyValue | null> {
  checkArgument('the name of the lock', name, text);
  return (await line(client, name, options))[0] ?? null;
}

type Entry = Pick<KeyValue, 'key' | 'lease' | 'createRevision'>;
/** This client's entry in the queue of the lock `name`. */
type Place = Entry & { readonly name: string };

/**
 * Joins the lock's queue, and leaves the queue again if the lock is not acquired.
 * @param hold a function that resolves with whether the lock was acquired
 */
async function joinQueue(
  client: Client,
  name: string,
  options: LockOptions,
  hold: (client: Client, place: Place, signal: AbortSignal) => Promise<boolean>,
): Promise<Lock | null> {
  checkArgument('the name of the lock', name, text);
  checkOptions(options, lockOptions);
  const { ttlSeconds = TTL_SECONDS, value = '', signal } = options;
  const lease = await client.holdLease(ttlSeconds, { signal });
  const waiting = new AbortController();
  const giveUp = () => waiting.abort(signal?.reason);
  const losePlace = () => waiting.abort(lease.lost.reason);
  signal?.addEventListener('abort', giveUp, { once: true });
  lease.lost.addEventListener('abort', losePlace, { once: true });
  let isHeld = false;
  try {
    const key = `${name}/${lease.id}`;
    const { revision } = await client.put(key, value, { lease: lease.id, signal: waiting.signal });
    const place = { name, key, lease: lease.id, createRevision: revision };
    isHeld = await hold(client, place, waiting.signal);
    return isHeld ? monitoredLock(client, place, lease) : null;
  } finally {
    signal?.removeEventListener('abort', giveUp);
    lease.lost.removeEventListener('abort', losePlace);
    // Revoke the lease, or its key would stay in the queue and block later waiters until the lease expires.
    if (!isHeld) await cleanUp((call) => lease.release(call), lease.ttlSeconds);
  }
}

/** Monitors both conditions of ownership: the lease is alive, and the key is still in the queue. */
function monitoredLock(client: Client, place: Place, lease: HeldLease): Lock {
  const lost = new AbortController();
  const ended = new AbortController();
  const release = (call?: CallOptions) => lease.release(call);
  const lose = (reason: unknown): void => {
    if (ended.signal.aborted) return;
    ended.abort();
    lost.abort(reason);
    // With a live lease, a key that an administrator restores would block the queue forever.
    void cleanUp(release, lease.ttlSeconds);
  };
  if (lease.lost.aborted) lose(lease.lost.reason);
  lease.lost.addEventListener('abort', () => lose(lease.lost.reason), { once: true });
  waitMs(MONITOR_DELAY_MS, ended.signal)
    .then(() => departureOf(client, place, ended.signal))
    .then(
      () => lose(keyLost(place)),
      (cause: Error) => lose(new QuorateError('lease_lost', `lock '${place.name}': ${cause.message}`, { cause })),
    );
  const unlock = async (call?: CallOptions): Promise<void> => {
    ended.abort();
    if (!lost.signal.aborted) await release(call);
  };
  return { key: place.key, fence: place.createRevision, lost: lost.signal, unlock };
}

async function isFirst(client: Client, place: Place, signal: AbortSignal): Promise<boolean> {
  return (await entryBefore(client, place, signal)) === null;
}

async function waitForTurn(client: Client, place: Place, signal: AbortSignal): Promise<true> {
  for (;;) {
    const previous = await entryBefore(client, place, signal);
    if (previous === null) return true;
    await departureOf(client, previous, signal);
  }
}

/** Returns the preceding entry in the queue, or null if `place` is the first. */
async function entryBefore(client: Client, place: Place, signal: AbortSignal): Promise<KeyValue | null> {
  const places = await line(client, place.name, { signal, keysOnly: true });
  const position = places.findIndex((item) => isSameEntry(place, item));
  if (position < 0) throw keyLost(place);
  return places[position - 1] ?? null;
}

/** Returns all entries of the queue in order of arrival. The first one holds the lock. */
async function line(
  client: Client,
  name: string,
  options: CallOptions & { readonly keysOnly?: boolean },
): Promise<KeyValue[]> {
  const places: KeyValue[] = [];
  for await (const item of client.range({ ...options, prefix: `${name}/` })) {
    if (isQueueEntry(name, item)) places.push(item);
  }
  return places.sort((a, b) => a.createRevision - b.createRevision);
}

/**
 * Whether a key under the lock's name is an entry of its queue. Entries are named after their lease: in decimal by this
 * client, in hexadecimal by etcd's clients. Unrelated keys and other locks can share the prefix.
 */
function isQueueEntry(name: string, { key, lease }: KeyValue): boolean {
  const own = key.slice(name.length + 1);
  return lease !== null && (own === lease || own === BigInt(lease).toString(16));
}

/** Resolves when the entry has left the queue: its key was deleted, recreated, or detached from its lease. */
async function departureOf(client: Client, entry: Entry, signal: AbortSignal): Promise<void> {
  for (;;) {
    try {
      for await (const item of client.follow({ key: entry.key, signal })) if (!isSameEntry(entry, item)) return;
    } catch (error) {
      if (!(error instanceof QuorateError) || !isTransientError(error)) throw error;
    }
    await waitMs(MONITOR_DELAY_MS, signal);
  }
}

function isSameEntry({ lease, createRevision }: Entry, item: KeyValue | null): boolean {
  return item?.lease === lease && item.createRevision === createRevision;
}

function keyLost({ name, key }: Place): QuorateError {
  return new QuorateError('lease_lost', `lock '${name}': its key '${key}' was deleted or replaced, or its lease ended`);
}
