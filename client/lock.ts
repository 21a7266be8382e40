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
import { LockMonitor } from './lock-monitor.ts';
import { type Entry, isSameEntry, readQueue } from './lock-queue.ts';
import { getRequestQueue, type Priority } from './request-queue.ts';
import { isTransientError } from './retry.ts';
import { waitFor, waitMs } from './wait.ts';

export type LockOptions = {
  /** The TTL of the lock's lease: how long the lock stays held after its holder crashes. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** A value to store in the lock's key, which other clients can read. */
  readonly value?: string | undefined;
  /** Cancels the wait for the lock. To limit the wait, pass `AbortSignal.timeout(ms)`. */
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
const LONGEST_RETRY_PAUSE_MS = 1_000;

const monitorsByClient = new WeakMap<Client, LockMonitor>();

/** This client's entry in the queue of the lock `name`. */
type Place = Entry & { readonly name: string };

/**
 * Acquires the lock, waiting if necessary. Waiters are served in order of arrival, and each release wakes only one.
 * The wait outlasts any outage. If the waiter's lease expires, the waiter joins the end of the queue again.
 *
 * @throws {QuorateError} a permanent error such as `permission_denied`, `unreachable` if no endpoint has ever responded
 *   to this client, or `lease_lost` if another client deleted or replaced the waiter's key
 */
export async function acquireLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock> {
  checkArgument('the name of the lock', name, text);
  checkOptions(options, lockOptions);
  const { ttlSeconds = TTL_SECONDS, value = '', signal } = options;
  for (;;) {
    let lost: AbortSignal | undefined;
    try {
      // Waiters that already have a lease go first. Otherwise a burst would renew all its leases before it got any lock.
      const lease = await retryCall(client, signal, () => client.holdLease(ttlSeconds, { signal }), 'Low');
      lost = lease.lost;
      return (await claim(client, lease, signal, (waiting) => waitForTurn(client, name, value, lease, waiting)))!;
    } catch (error) {
      signal?.throwIfAborted();
      const hasLeaseEnded = lost?.aborted || (error instanceof QuorateError && error.code === 'lease_not_found');
      if (!hasLeaseEnded) throw error;
    }
  }
}

/**
 * Acquires the lock if it is free. Returns null if another client holds it or is waiting for it. Retries while the
 * cluster is unavailable.
 */
export async function tryLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock | null> {
  checkOptions(options, lockOptions);
  return getRequestQueue(client, 'TryLock').runOrFail(() => claimIfFree(client, name, options), {
    signal: options.signal,
  });
}

async function claimIfFree(client: Client, name: string, options: LockOptions): Promise<Lock | null> {
  // Check before joining the lock's queue of waiters. An attempt that joins and then gives up could leave its key
  // behind, and that key would make the next attempt fail too.
  if ((await lockHolder(client, name, { signal: options.signal })) !== null) return null;
  const { ttlSeconds = TTL_SECONDS, value = '' } = options;
  const lease = await client.holdLease(ttlSeconds, { signal: options.signal });
  return claim(client, lease, options.signal, async (signal) => {
    const place = await joinQueue(client, name, value, lease, signal);
    const ahead = await readAhead(client, place, signal);
    if (ahead === 'Removed') throw keyLost(place);
    return ahead === 'Nobody' ? place : null;
  });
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
  return (await readQueue(client, name, options))[0] ?? null;
}

/**
 * Makes one attempt to acquire a lock with this lease, and revokes the lease if the attempt fails.
 * @param reachFront a function that joins the queue, and resolves with the first place, or with null if it gives up
 */
async function claim(
  client: Client,
  lease: HeldLease,
  signal: AbortSignal | undefined,
  reachFront: (signal: AbortSignal) => Promise<Place | null>,
): Promise<Lock | null> {
  const waiting = new AbortController();
  const giveUp = () => waiting.abort(signal?.reason);
  const losePlace = () => waiting.abort(lease.lost.reason);
  signal?.addEventListener('abort', giveUp, { once: true });
  lease.lost.addEventListener('abort', losePlace, { once: true });
  let place: Place | null = null;
  try {
    signal?.throwIfAborted();
    place = await reachFront(waiting.signal);
    return place === null ? null : monitoredLock(client, place, lease);
  } finally {
    signal?.removeEventListener('abort', giveUp);
    lease.lost.removeEventListener('abort', losePlace);
    // Revoke the lease, or its key would stay in the queue and block later waiters until the lease expires.
    if (place === null) await cleanUp((call) => lease.release(call), lease.ttlSeconds);
  }
}

/** Monitors both conditions of ownership: the lease is alive, and the key is still in the queue. */
function monitoredLock(client: Client, place: Place, lease: HeldLease): Lock {
  const monitor = getMonitor(client);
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
  monitor.waitForDeparture({ role: 'Holder', entry: place, ttlSeconds: lease.ttlSeconds }, ended.signal).then(
    () => lose(keyLost(place)),
    (cause: Error) => lose(new QuorateError('lease_lost', `lock '${place.name}': ${cause.message}`, { cause })),
  );
  const unlock = async (call?: CallOptions): Promise<void> => {
    ended.abort();
    if (lost.signal.aborted) return;
    await release(call);
    monitor.reportDeparture(place.key);
  };
  return { key: place.key, fence: place.createRevision, lost: lost.signal, unlock };
}

async function waitForTurn(
  client: Client,
  name: string,
  value: string,
  lease: HeldLease,
  signal: AbortSignal,
): Promise<Place> {
  const monitor = getMonitor(client);
  const place = await retryCall(client, signal, () => joinQueue(client, name, value, lease, signal));
  for (;;) {
    const ahead = await retryCall(client, signal, () => readAhead(client, place, signal));
    if (ahead === 'Nobody') return place;
    if (ahead === 'Removed') {
      // This throws `lease_not_found` if the key ended with its lease. Otherwise it was removed on purpose.
      await retryCall(client, signal, () => client.keepAlive(lease.id, { signal }));
      throw keyLost(place);
    }
    await monitor.waitForDeparture({ role: 'Waiter', entry: ahead, ttlSeconds: lease.ttlSeconds }, signal);
  }
}

/** Idempotent: after an unknown outcome, another call returns the place that the first call created. */
async function joinQueue(
  client: Client,
  name: string,
  value: string,
  lease: HeldLease,
  signal: AbortSignal,
): Promise<Place> {
  const key = `${name}/${lease.id}`;
  const { revision, previous } = await client.put(key, value, { lease: lease.id, prev: true, signal });
  return { name, key, lease: lease.id, createRevision: previous?.createRevision ?? revision };
}

/** Returns the preceding entry in the queue. `Removed` means that `place` itself is no longer there. */
async function readAhead(client: Client, place: Place, signal: AbortSignal): Promise<Entry | 'Nobody' | 'Removed'> {
  const entries = await readQueue(client, place.name, { signal, keysOnly: true });
  const position = entries.findIndex((item) => isSameEntry(place, item));
  return position < 0 ? 'Removed' : (entries[position - 1] ?? 'Nobody');
}

/** Repeats a waiter's call until it succeeds or fails permanently. */
async function retryCall<T>(
  client: Client,
  signal: AbortSignal | undefined,
  call: () => Promise<T>,
  priority: Priority = 'High',
): Promise<T> {
  for (;;) {
    try {
      return await getRequestQueue(client, 'Wait').run(call, { signal }, priority);
    } catch (error) {
      // Without any response so far, the cause may be a wrong endpoint or certificate, which waiting would hide.
      if (!client.hasConnected) throw error;
      // A compaction can interrupt the reading of a queue that has several pages.
      if (!(error instanceof QuorateError && (isTransientError(error) || error.code === 'compacted'))) throw error;
    }
    await waitMs(LONGEST_RETRY_PAUSE_MS * Math.random(), signal);
  }
}

function getMonitor(client: Client): LockMonitor {
  if (!monitorsByClient.has(client)) monitorsByClient.set(client, new LockMonitor(client));
  return monitorsByClient.get(client)!;
}

function keyLost({ name, key }: Place): QuorateError {
  return new QuorateError('lease_lost', `lock '${name}': its key '${key}' was deleted or replaced, or its lease ended`);
}
