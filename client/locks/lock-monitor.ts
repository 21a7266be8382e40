/**
 * Detects when entries leave their queues, for all locks of one client.
 *
 * Polling guarantees the detection: one request at a time reads a batch of keys. Up to two entries also get a watch,
 * which only makes the detection faster. A watch occupies a connection that lease renewals may need, and `fetch` does
 * not reveal the size of its pool. So the watches close whenever a poll stalls.
 */
import { IS_ESTABLISHED, ON_FAILURE } from '../calls/caller.ts';
import { isNotPrimary } from '../calls/primary.ts';
import { isFromProxy, isOutage } from '../calls/retry.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import { type Entry, isSameEntry } from './lock-queue.ts';
import { getQueuedTimers, type OutageTimer } from './outage-timer.ts';

/** A holder monitors its own entry, and a waiter monitors the preceding one. `ttlSeconds` is of their own lease. */
type Interest = { readonly entry: Entry; readonly ttlSeconds: number } & (
  | { readonly role: 'Holder' }
  | { readonly role: 'Waiter'; readonly outage: OutageTimer }
);
type Subscription = Interest & { readonly startedAtMs: number; resolve(): void; reject(error: unknown): void };

const MAX_WATCHES = 2;
const STALL_MS = 500;
const WATCH_SUSPENSION_MS = 30_000;
/** Below the members' default limit on the operations of a transaction. */
const MAX_BATCH_KEYS = 100;
/** A lock that is released within this time causes no poll and no watch. */
const FIRST_POLL_MS = 100;
const SHORTEST_ROUND_MS = 20;
const LONGEST_ROUND_MS = 1_000;
const LONGEST_WATCHED_ROUND_MS = 5_000;
/** Limits polling to 1,000 keys per second. */
const PAUSE_PER_KEY_MS = 1;

const monitorsByClient = new WeakMap<Client, LockMonitor>();

export function getMonitor(client: Client): LockMonitor {
  if (!monitorsByClient.has(client)) monitorsByClient.set(client, new LockMonitor(client));
  return monitorsByClient.get(client)!;
}

class LockMonitor {
  readonly #client: Client;
  /** Oldest first, so that the watches go to the waiters whose turn comes next. */
  readonly #subscriptions = new Set<Subscription>();
  /** The subscriptions that the current round has yet to poll. */
  #round: Subscription[] = [];
  readonly #watches = new Map<Subscription, AbortController>();
  #watchesResumeAtMs = 0;
  #waitersChangedAtMs = Number.NEGATIVE_INFINITY;
  #batchKeys = MAX_BATCH_KEYS;
  #nextPoll: { readonly atMs: number; readonly timer: ReturnType<typeof setTimeout> } | null = null;
  #runningPoll: AbortController | null = null;
  /** When a poll first got a proxy's error. Null if a member has responded to one since. */
  #blockedSinceMs: number | null = null;

  constructor(client: Client) {
    this.#client = client;
  }

  /** Resolves when the entry has left its queue. Rejects on a permanent error, or with the reason of `signal`. */
  async waitForDeparture(interest: Interest, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    let subscription!: Subscription;
    const departure = new Promise<void>((resolve, reject) => {
      subscription = { ...interest, startedAtMs: performance.now(), resolve, reject };
    });
    const abort = () => subscription.reject(signal.reason);
    signal.addEventListener('abort', abort);
    this.#subscriptions.add(subscription);
    if (interest.role === 'Waiter') this.#onWaitersChanged();
    else this.#pollWithin(FIRST_POLL_MS);
    try {
      await departure;
    } finally {
      signal.removeEventListener('abort', abort);
      this.#remove(subscription);
    }
  }

  /** Reports a key that this client has removed, so that a local waiter does not have to wait for a poll. */
  reportDeparture(key: string): void {
    for (const { entry, resolve } of this.#subscriptions) if (entry.key === key) resolve();
  }

  #remove(subscription: Subscription): void {
    this.#subscriptions.delete(subscription);
    this.#watches.get(subscription)?.abort();
    this.#watches.delete(subscription);
    if (subscription.role === 'Waiter') this.#onWaitersChanged();
    if (this.#subscriptions.size > 0) return;
    // Nothing may keep the process alive after its last lock.
    clearTimeout(this.#nextPoll?.timer);
    this.#nextPoll = null;
    this.#runningPoll?.abort();
  }

  #onWaitersChanged(): void {
    this.#waitersChangedAtMs = performance.now();
    this.#openWatches('Waiter');
    this.#pollWithin(this.#pauseMs());
  }

  #pollWithin(delayMs: number): void {
    const atMs = performance.now() + delayMs;
    if (this.#subscriptions.size === 0 || (this.#nextPoll !== null && this.#nextPoll.atMs <= atMs)) return;
    clearTimeout(this.#nextPoll?.timer);
    this.#nextPoll = { atMs, timer: setTimeout(() => void this.#poll(), delayMs) };
  }

  #pauseMs(): number {
    const { size } = this.#subscriptions;
    if (size === this.#watches.size) {
      // These polls only detect a stall, early enough to save a renewal.
      const renewalIntervalsMs = [...this.#subscriptions].map(({ ttlSeconds }) => (ttlSeconds * 1000) / 3);
      return Math.min(LONGEST_WATCHED_ROUND_MS, ...renewalIntervalsMs);
    }
    // Poll often while locks change hands, and slow down while nothing happens.
    const quietMs = performance.now() - this.#waitersChangedAtMs;
    const roundMs = Math.max(SHORTEST_ROUND_MS, Math.min(LONGEST_ROUND_MS, quietMs / 10), size * PAUSE_PER_KEY_MS);
    return roundMs / Math.ceil(size / this.#batchKeys);
  }

  async #poll(): Promise<void> {
    this.#nextPoll = null;
    if (this.#runningPoll !== null) return;
    this.#round = this.#round.filter((subscription) => this.#subscriptions.has(subscription));
    if (this.#round.length === 0) this.#round = [...this.#subscriptions];
    this.#runningPoll = new AbortController();
    const stall = setTimeout(() => this.#suspendWatches(), STALL_MS);
    await this.#check(this.#round.splice(0, this.#batchKeys), this.#runningPoll.signal);
    clearTimeout(stall);
    this.#runningPoll = null;
    this.#openWatches('Waiter');
    this.#openWatches('Holder');
    this.#pollWithin(this.#pauseMs());
  }

  async #check(batch: readonly Subscription[], signal: AbortSignal): Promise<void> {
    const recordFailure = (error: QuorateError): void => {
      for (const outage of this.#outageTimers()) outage.recordFailure(error);
      if (isFromProxy(error)) this.#noteBlocked(error);
      else if (error.status !== 0) this.#blockedSinceMs = null;
    };
    try {
      const reads = batch.map(({ entry }) => ({ get: { key: entry.key, keys_only: true } }));
      const options = { signal, [ON_FAILURE]: recordFailure, [IS_ESTABLISHED]: true };
      const { results } = await this.#client.txn({ then: reads }, options);
      this.#blockedSinceMs = null;
      for (const outage of this.#outageTimers()) outage.reset();
      for (const [at, { entry, resolve }] of batch.entries()) {
        const result = results[at];
        if (result?.kind === 'get' && !isSameEntry(entry, result.get.items[0] ?? null)) resolve();
      }
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof QuorateError && isOutage(error, true)) return recordFailure(error);
      if (isNotPrimary(error)) {
        // A holder's lease decides, as in an outage.
        for (const { role, reject } of batch) if (role === 'Waiter') reject(error);
        return;
      }
      if (batch.length === 1) return batch[0]!.reject(error);
      // Bisect, so that neither a forbidden key nor a member's lower limit ends the other locks.
      const half = Math.ceil(batch.length / 2);
      if (error instanceof QuorateError && (error.code === 'invalid_request' || error.code === 'too_large'))
        this.#batchKeys = Math.min(this.#batchKeys, half);
      await this.#check(batch.slice(0, half), signal);
      await this.#check(batch.slice(half), signal);
    }
  }

  /**
   * A proxy can pass renewals but not polls, so the lease does not bound how long a holder overlooks a deletion. Only a
   * proxy's errors count: timeouts and a member's errors affect the renewals too, and the lease decides on those.
   */
  #noteBlocked(cause: QuorateError): void {
    const nowMs = performance.now();
    this.#blockedSinceMs ??= nowMs;
    for (const { role, startedAtMs, ttlSeconds, reject } of this.#subscriptions) {
      if (role !== 'Holder' || nowMs - Math.max(this.#blockedSinceMs, startedAtMs) < ttlSeconds * 1000) continue;
      const message = `its key could not be checked with POST /v1/txn for ${ttlSeconds} s: ${cause.message}`;
      reject(new QuorateError('invalid_answer', message, { status: cause.status, cause }));
    }
  }

  #outageTimers(): OutageTimer[] {
    const waiting = [...this.#subscriptions].flatMap((one) =>
      one.role === 'Waiter' && one.outage.isEnabled ? one.outage : [],
    );
    return [...waiting, ...getQueuedTimers(this.#client)];
  }

  #openWatches(role: Interest['role']): void {
    if (performance.now() < this.#watchesResumeAtMs) return;
    // Holders leave one watch free, because a waiter's delay adds to every handover.
    const limit = role === 'Waiter' ? MAX_WATCHES : MAX_WATCHES - 1;
    for (const subscription of this.#subscriptions) {
      if (this.#watches.size >= limit) return;
      if (subscription.role === role && !this.#watches.has(subscription)) void this.#watch(subscription);
    }
  }

  async #watch(subscription: Subscription): Promise<void> {
    const { entry, resolve } = subscription;
    const controller = new AbortController();
    this.#watches.set(subscription, controller);
    // Find out soon whether this watch took the last connection.
    this.#pollWithin(FIRST_POLL_MS);
    try {
      for await (const item of this.#client.follow({ key: entry.key, signal: controller.signal }))
        if (!isSameEntry(entry, item)) return resolve();
    } catch {
      // If the error is permanent, the next poll reports it.
      this.#suspendWatches();
    }
  }

  #suspendWatches(): void {
    this.#watchesResumeAtMs = performance.now() + WATCH_SUSPENSION_MS;
    for (const controller of this.#watches.values()) controller.abort();
    this.#watches.clear();
    this.#pollWithin(FIRST_POLL_MS);
  }
}
