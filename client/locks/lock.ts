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
  duration,
  type Kinds,
  seconds,
  text,
  textOrBytes,
} from '../arguments.ts';
import type { CallOptions } from '../calls/caller.ts';
import { getRequestQueue } from '../calls/request-queue.ts';
import { isTransientError } from '../calls/retry.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import type { HeldLease } from '../leases/lease.ts';
import { cleanUp, HeldLock, type Lock } from './held-lock.ts';
import { type LocalQueue, waitForLocalTurn } from './local-queue.ts';
import { getMonitor } from './lock-monitor.ts';
import { type Entry, isSameEntry, keyLost, type Place, readHolder, readQueue } from './lock-queue.ts';
import { type Contender, contend, observeCall, retryCall } from './lock-retry.ts';
import { getQueuedTimers } from './outage-timer.ts';

export type { Lock };

export type LockOptions = {
  /** The TTL of the lock's lease: how long the lock stays held after its holder crashes. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /** A value to store in the lock's key, which other clients can read. */
  readonly value?: string | undefined;
  /** Cancels the wait for the lock. It does not affect a held lock. */
  readonly signal?: AbortSignal | undefined;
  /** Limits the wait for the lock, after which the call rejects with `timeout`. Default: no limit. */
  readonly timeoutMs?: number | undefined;
  /**
   * How long the call tolerates failing requests before it rejects with their error, such as `unreachable` or
   * `no_leader`. It ends neither a healthy wait nor a held lock. Default: the client's option, or no limit.
   */
  readonly lockOutageTimeoutMs?: number | undefined;
};

export const lockOptions: Kinds<LockOptions> = {
  ttlSeconds: seconds,
  value: textOrBytes,
  signal: abortSignal,
  timeoutMs: duration,
  lockOutageTimeoutMs: duration,
};

const TTL_SECONDS = 10;

/**
 * Acquires the lock, waiting if necessary. One client's calls are served in order of arrival, and clients take turns.
 * By default, the wait outlasts any outage. A waiter whose lease expires joins the end of the queue again.
 *
 * @throws {QuorateError} a permanent error such as `permission_denied`, `unreachable` if no endpoint has ever responded
 *   to this client, or `lease_lost` if another client deleted or replaced the waiter's key
 */
export async function acquireLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock> {
  return (await acquire(client, name, options)).lock;
}

function acquire(client: Client, name: string, options: LockOptions): Promise<HeldLock> {
  checkArgument('the name of the lock', name, text);
  checkOptions(options, lockOptions);
  return contend(client, name, options, (contender) => claimAfterOwnCalls(contender, name, options));
}

async function claimAfterOwnCalls(contender: Contender, name: string, options: LockOptions): Promise<HeldLock> {
  const { client, signal, outage } = contender;
  const queued = getQueuedTimers(client);
  if (outage.isEnabled) queued.add(outage);
  const local = await waitForLocalTurn(client, name, signal).finally(() => queued.delete(outage));
  try {
    const held = await claimInTurn(contender, name, options, local);
    void held.ended.then(() => local.endTurn());
    return held;
  } catch (error) {
    // With a wrong endpoint, each call would otherwise wait for the timeouts of all calls ahead of it.
    if (!client.hasConnected && !signal.aborted && error instanceof QuorateError && isTransientError(error))
      local.failWaiters(error);
    local.endTurn();
    throw error;
  }
}

async function claimInTurn(
  contender: Contender,
  name: string,
  options: LockOptions,
  local: LocalQueue,
): Promise<HeldLock> {
  const { client, signal } = contender;
  const { ttlSeconds = TTL_SECONDS, value = '' } = options;
  for (;;) {
    const candidate: Contender = { ...contender, isEstablished: local.isEstablished };
    let lost: AbortSignal | undefined;
    try {
      // Waiters that already have a lease go first. Otherwise a burst would renew all its leases before it got any lock.
      const lease = await retryCall(candidate, (call) => client.holdLease(ttlSeconds, call), 'Low');
      lost = lease.lost;
      const held = await claim(candidate, lease, async (waiter) => {
        const place = await retryCall(waiter, (call) => joinQueue(client, name, value, lease, call));
        local.isEstablished = true;
        return waitForTurn({ ...waiter, isEstablished: true }, place, lease);
      });
      return held!;
    } catch (error) {
      signal.throwIfAborted();
      const hasLeaseEnded = lost?.aborted || (error instanceof QuorateError && error.code === 'lease_not_found');
      if (!hasLeaseEnded) throw error;
    }
  }
}

/**
 * Acquires the lock if it is free. Returns null if the lock's queue in the cluster has a holder or a waiter. Retries
 * while the cluster is unavailable.
 */
export async function tryLock(client: Client, name: string, options: LockOptions = {}): Promise<Lock | null> {
  checkArgument('the name of the lock', name, text);
  checkOptions(options, lockOptions);
  const attempt = (timeoutMs: number | undefined) =>
    contend(client, name, { ...options, timeoutMs }, (contender) => claimIfFree(contender, name, options));
  return (await getRequestQueue(client, 'TryLock').runOrFail(attempt, options))?.lock ?? null;
}

async function claimIfFree(contender: Contender, name: string, options: LockOptions): Promise<HeldLock | null> {
  const { client } = contender;
  // Check before joining the lock's queue of waiters. An attempt that joins and then gives up could leave its key
  // behind, and that key would make the next attempt fail too.
  const { entries } = await observeCall(contender, (call) => readQueue(client, name, call));
  if (entries.length > 0) return null;
  const { ttlSeconds = TTL_SECONDS, value = '' } = options;
  const lease = await observeCall(contender, (call) => client.holdLease(ttlSeconds, call));
  return claim(contender, lease, async (waiter) => {
    const place = await observeCall(waiter, (call) => joinQueue(client, name, value, lease, call));
    const ahead = await observeCall(waiter, (call) => readAhead(client, place, call));
    if (ahead === 'Removed') throw keyLost(place);
    return ahead === 'Nobody' ? place : null;
  });
}

/**
 * Acquires the lock, runs a job, and releases the lock. Rejects if the lock was lost before the job ended, even if the
 * job did not notice. If the job deletes the lock's key through the same client, that is a release and not a loss.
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
  const guarded = async (held: HeldLock): Promise<T> => {
    const result = await job(held.lock.lost, held.lock);
    await held.confirm();
    return result;
  };
  return whileLocked(client, name, guarded, options);
}

/** Acquires the lock, runs the job, and releases the lock. The outcome is always the job's. */
export async function whileLocked<T>(
  client: Client,
  name: string,
  job: (held: HeldLock) => Promise<T>,
  options: LockOptions,
): Promise<T> {
  const held = await acquire(client, name, options);
  try {
    return await job(held);
  } finally {
    await held.release();
  }
}

/** Returns the current holder of the lock, or null if it is free. */
export async function lockHolder(client: Client, name: string, options: CallOptions = {}): Promise<KeyValue | null> {
  checkArgument('the name of the lock', name, text);
  return readHolder(client, name, options);
}

/**
 * Makes one attempt to acquire a lock with this lease, and revokes the lease if the attempt fails.
 * @param reachFront a function that joins the queue, and resolves with the first place, or with null if it gives up
 */
async function claim(
  contender: Contender,
  lease: HeldLease,
  reachFront: (waiter: Contender) => Promise<Place | null>,
): Promise<HeldLock | null> {
  const { client, signal } = contender;
  const waiting = new AbortController();
  const giveUp = () => waiting.abort(signal.reason);
  const losePlace = () => waiting.abort(lease.lost.reason);
  signal.addEventListener('abort', giveUp);
  lease.lost.addEventListener('abort', losePlace);
  let held: HeldLock | null = null;
  try {
    signal.throwIfAborted();
    const place = await reachFront({ ...contender, signal: waiting.signal });
    if (place === null) return null;
    // The process may have been paused since the member read the queue.
    lease.throwIfLost();
    held = new HeldLock(client, place, lease);
    return held;
  } finally {
    signal.removeEventListener('abort', giveUp);
    lease.lost.removeEventListener('abort', losePlace);
    // Revoke the lease, or its key would stay in the queue and block later waiters until the lease expires.
    if (held === null) await cleanUp(lease);
  }
}

async function waitForTurn(waiter: Contender, place: Place, lease: HeldLease): Promise<Place> {
  const { client, signal, outage } = waiter;
  const monitor = getMonitor(client);
  for (;;) {
    const ahead = await retryCall(waiter, (call) => readAhead(client, place, call));
    if (ahead === 'Nobody') return place;
    if (ahead === 'Removed') {
      // This throws `lease_not_found` if the key ended with its lease. Otherwise it was removed on purpose.
      await retryCall(waiter, (call) => client.keepAlive(lease.id, call));
      throw keyLost(place);
    }
    await monitor.waitForDeparture({ role: 'Waiter', entry: ahead, ttlSeconds: lease.ttlSeconds, outage }, signal);
  }
}

/** Idempotent: after an unknown outcome, another call returns the place that the first call created. */
async function joinQueue(
  client: Client,
  name: string,
  value: string,
  lease: HeldLease,
  call: CallOptions,
): Promise<Place> {
  const key = `${name}/${lease.id}`;
  const { revision, previous } = await client.put(key, value, { ...call, lease: lease.id, prev: true });
  return { name, key, lease: lease.id, createRevision: previous?.createRevision ?? revision };
}

/** Returns the preceding entry in the queue. `Removed` means that `place` itself is no longer there. */
async function readAhead(client: Client, place: Place, call: CallOptions): Promise<Entry | 'Nobody' | 'Removed'> {
  const { entries } = await readQueue(client, place.name, call);
  const position = entries.findIndex((entry) => isSameEntry(place, entry));
  return position < 0 ? 'Removed' : (entries[position - 1] ?? 'Nobody');
}
