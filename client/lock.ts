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
import { CompactedError, QuorateError } from './errors.ts';
import type { KeyValue } from './key-value.ts';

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
  /** Aborted when the lock is lost or may have been lost. See `HeldLease.lost`. */
  readonly lost: AbortSignal;
  unlock(options?: CallOptions): Promise<void>;
};

const TTL_SECONDS = 10;
/** Limits how long unlocking can delay a job's result while members are unavailable, even with a long TTL. */
const LONGEST_UNLOCK_MS = 60_000;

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
  const lock = await acquireLock(client, name, options);
  try {
    const result = await job(lock.lost, lock);
    lock.lost.throwIfAborted();
    return result;
  } finally {
    // The job has finished, so ignore a failure here. The lock is released anyway when its lease expires.
    const timeoutMs = Math.min(LONGEST_UNLOCK_MS, (options.ttlSeconds ?? TTL_SECONDS) * 1000);
    await lock.unlock({ timeoutMs }).catch(() => undefined);
  }
}

/** Returns the current holder of the lock, or null if it is free. */
export async function lockHolder(client: Client, name: string, options: CallOptions = {}): Promise<KeyValue | null> {
  checkArgument('the name of the lock', name, text);
  return (await line(client, name, options)).places[0] ?? null;
}

type Place = { readonly name: string; readonly key: string };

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
    const { revision: fence } = await client.put(key, value, { lease: lease.id, signal: waiting.signal });
    isHeld = await hold(client, { name, key }, waiting.signal);
    return isHeld ? { key, fence, lost: lease.lost, unlock: (call) => lease.release(call) } : null;
  } finally {
    signal?.removeEventListener('abort', giveUp);
    lease.lost.removeEventListener('abort', losePlace);
    // Revoke the lease, or its key would stay in the queue and block later waiters until the lease expires.
    if (!isHeld) await lease.release().catch(() => undefined);
  }
}

async function isFirst(client: Client, place: Place, signal: AbortSignal): Promise<boolean> {
  return (await lookAhead(client, place, signal)).previous === null;
}

async function waitForTurn(client: Client, place: Place, signal: AbortSignal): Promise<true> {
  for (;;) {
    const { previous, revision } = await lookAhead(client, place, signal);
    if (previous === null) return true;
    await deletionOf(client, previous.key, revision + 1, signal);
  }
}

/** Returns the preceding entry in the queue, and the revision at which it was read. */
async function lookAhead(
  client: Client,
  { name, key }: Place,
  signal: AbortSignal,
): Promise<{ previous: KeyValue | null; revision: number }> {
  const { places, revision } = await line(client, name, { signal, keysOnly: true });
  const position = places.findIndex((place) => place.key === key);
  if (position < 0)
    throw new QuorateError('lease_lost', `lock '${name}': the lease expired while waiting for the lock`);
  return { previous: places[position - 1] ?? null, revision };
}

/** Returns all entries of the queue in order of arrival. The first one holds the lock. */
async function line(
  client: Client,
  name: string,
  options: CallOptions & { readonly keysOnly?: boolean },
): Promise<{ places: KeyValue[]; revision: number }> {
  const places: KeyValue[] = [];
  let revision = 0;
  for await (const page of client.pages({ ...options, prefix: `${name}/` })) {
    places.push(...page.items.filter((item) => isQueueEntry(name, item)));
    revision = page.revision;
  }
  places.sort((a, b) => a.createRevision - b.createRevision);
  return { places, revision };
}

/**
 * Whether a key under the lock's name is an entry of its queue. Entries are named after their lease: in decimal by this
 * client, in hexadecimal by etcd's clients. Unrelated keys and other locks can share the prefix.
 */
function isQueueEntry(name: string, { key, lease }: KeyValue): boolean {
  const own = key.slice(name.length + 1);
  return lease !== null && (own === lease || own === BigInt(lease).toString(16));
}

async function deletionOf(client: Client, key: string, startRevision: number, signal: AbortSignal): Promise<void> {
  try {
    for await (const batch of client.watch({ key, startRevision, signal })) {
      if (batch.events.some((event) => event.type === 'delete')) return;
    }
  } catch (error) {
    // The deletion may have been compacted. The caller then notices it when it reads the queue again.
    if (!(error instanceof CompactedError)) throw error;
  }
  signal.throwIfAborted();
}
