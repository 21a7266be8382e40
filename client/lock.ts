/**
 * A lock that one holder has at a time, and a fencing revision that makes it safe. The lock alone excludes nobody for
 * certain: a holder that was paused may go on after its lease ran out. So give `fence` to whatever the lock protects and
 * let that refuse a lower one than it has seen; in Quorate itself: `compare.createRevision(lock.key, '=', lock.fence)`.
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
  /** How long the lock outlives a holder that dies. Default 10. */
  readonly ttlSeconds?: number | undefined;
  /** A text that is stored in the lock's key, for others to see. */
  readonly value?: string | undefined;
  /** Ends the wait. */
  readonly signal?: AbortSignal | undefined;
};

const lockOptions: Kinds<LockOptions> = { ttlSeconds: seconds, value: textOrBytes, signal: abortSignal };

export type Lock = {
  /** The key that stands for the lock while it is held. */
  readonly key: string;
  /** The fencing revision, which is higher for each later holder. */
  readonly fence: number;
  /** Aborted when the lock is lost or may be; see `HeldLease.lost`. */
  readonly lost: AbortSignal;
  unlock(options?: CallOptions): Promise<void>;
};

const TTL_SECONDS = 10;
/** A job's result must not wait an hour for members that are away, whatever the lease. */
const LONGEST_UNLOCK_MS = 60_000;

/** Waits in line for the lock: whoever asked first is next, and one release wakes one waiter. */
export async function acquireLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock> {
  return (await enterLine(client, name, options, waitForTurn))!;
}

/** Takes the lock if it is free, however long that takes; null when another has it or waits for it. */
export async function tryLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock | null> {
  checkOptions(options, lockOptions);
  // Who finds the lock taken leaves no place in the line, where the next one who tries would find it.
  if ((await lockHolder(client, name, { signal: options.signal })) !== null) return null;
  return enterLine(client, name, options, isFirst);
}

/**
 * Does a job while no other holder of the lock does: waits for the lock, and gives it back when the job is over. Rejects
 * when the lock was lost before that, even if the job took no notice.
 *
 * @param job is given a signal that is aborted when the lock is lost or may be: hand it on to whatever the job calls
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
    // The job is over, whatever comes of this: a lock that cannot be given back is free when its lease has run out.
    const timeoutMs = Math.min(LONGEST_UNLOCK_MS, (options.ttlSeconds ?? TTL_SECONDS) * 1000);
    await lock.unlock({ timeoutMs }).catch(() => undefined);
  }
}

/** The present holder of the lock; null when it is free. */
export async function lockHolder(client: Client, name: string, options: CallOptions = {}): Promise<KeyValue | null> {
  checkArgument('the name of the lock', name, text);
  return (await line(client, name, options)).places[0] ?? null;
}

type Place = { readonly name: string; readonly key: string };

/**
 * Takes a place in the line, and gives it up unless it comes to hold the lock.
 *
 * @param hold resolves with whether it does
 */
async function enterLine(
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
    // Without this, our key would stay in the line and block those behind it until the lease expires.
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

/** Who is in line right before a place, and the revision at which that was so. */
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

/** Everyone in the line, in the order in which they came: first the one who holds the lock. */
async function line(
  client: Client,
  name: string,
  options: CallOptions & { readonly keysOnly?: boolean },
): Promise<{ places: KeyValue[]; revision: number }> {
  const places: KeyValue[] = [];
  let revision = 0;
  for await (const page of client.pages({ ...options, prefix: `${name}/` })) {
    places.push(...page.items.filter((item) => isPlace(name, item)));
    revision = page.revision;
  }
  places.sort((a, b) => a.createRevision - b.createRevision);
  return { places, revision };
}

/**
 * Whether a key below the lock's name is a place in its line: it is named after its lease, by this client in decimal
 * digits, by those of etcd in hexadecimal ones. Other keys may lie there, too, and other locks.
 */
function isPlace(name: string, { key, lease }: KeyValue): boolean {
  const own = key.slice(name.length + 1);
  return lease !== null && (own === lease || own === BigInt(lease).toString(16));
}

async function deletionOf(client: Client, key: string, startRevision: number, signal: AbortSignal): Promise<void> {
  try {
    for await (const batch of client.watch({ key, startRevision, signal })) {
      if (batch.events.some((event) => event.type === 'delete')) return;
    }
  } catch (error) {
    // The deletion may lie in history that is compacted; the caller looks at the line again, which shows it too.
    if (!(error instanceof CompactedError)) throw error;
  }
  signal.throwIfAborted();
}
