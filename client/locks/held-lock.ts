/**
 * A lock from its acquisition to its release. It is owned while its lease is alive and its key is in the queue. If its
 * own client deletes the key while the lock is owned, the lock ends too, but `confirm` counts that as a release.
 */

import type { CallOptions } from '../calls/caller.ts';
import { getRequestQueue } from '../calls/request-queue.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { type Deletion, getOwnDeletions } from '../keys/own-deletions.ts';
import type { HeldLease } from '../leases/lease.ts';
import { waitFor } from '../wait.ts';
import { getMonitor } from './lock-monitor.ts';
import { isSameEntry, keyLost, type Place, readEntryKey } from './lock-queue.ts';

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
  /** Releases the lock as `withLock` does: it waits at most a second, retries in the background, and never rejects. */
  [Symbol.asyncDispose](): Promise<void>;
};

/** Limits how long a cleanup retries while members are unavailable, even with a long TTL. */
const LONGEST_UNLOCK_MS = 60_000;
const CLEANUP_WAIT_MS = 1_000;
/** Outlasts an election, and an attempt at a hung member. */
const HISTORY_WAIT_MS = 15_000;

export class HeldLock {
  readonly lock: Lock;
  /** Resolves when `unlock` is called or the lock is lost, although its key may still exist. */
  readonly ended: Promise<void>;
  #end!: () => void;
  readonly #client: Client;
  readonly #place: Place;
  readonly #lease: HeldLease;
  readonly #lost = new AbortController();
  readonly #monitoring = new AbortController();
  #cleanupWaitMs = CLEANUP_WAIT_MS;
  readonly #pendingDeletions = new Set<Promise<void>>();
  /** The client's first deletion that covered the key. A later one cannot have found the entry. */
  #deletion: Deletion | null = null;

  constructor(client: Client, place: Place, lease: HeldLease) {
    this.#client = client;
    this.#place = place;
    this.#lease = lease;
    this.ended = new Promise((resolve) => {
      this.#end = resolve;
    });
    this.lock = {
      key: place.key,
      fence: place.createRevision,
      lost: this.#lost.signal,
      unlock: (options) => this.#unlock(options),
      [Symbol.asyncDispose]: () => this.release(),
    };
    const { signal } = this.#monitoring;
    getOwnDeletions(client).subscribe(place.key, (outcome) => this.#trackDeletion(outcome), signal);
    const report = (reason: unknown): void => {
      if (!signal.aborted) this.#lose(reason);
    };
    lease.lost.addEventListener('abort', () => report(lease.lost.reason), { once: true });
    getMonitor(client)
      .waitForDeparture({ role: 'Holder', entry: place, ttlSeconds: lease.ttlSeconds }, signal)
      .then(
        () => this.#waitForDeletions().then(() => report(keyLost(place))),
        (cause: Error) => report(new QuorateError('lease_lost', `lock '${place.name}': ${cause.message}`, { cause })),
      );
  }

  /**
   * Replaces the monitoring, which lags, with a final check. A read that fails proves neither a loss nor a release.
   * @throws {QuorateError} `lease_lost`
   */
  async confirm(): Promise<void> {
    const { lost } = this.lock;
    const isUnlocked = this.#monitoring.signal.aborted && !lost.aborted;
    if (isUnlocked) return;
    if (this.#deletion === null) {
      lost.throwIfAborted();
      this.#lease.throwIfLost();
    }
    // The watch may occupy the connection that the read needs.
    this.#monitoring.abort();
    if (await this.#wasHeldToEnd()) return;
    this.#lose(keyLost(this.#place));
    lost.throwIfAborted();
  }

  /** Never rejects. It waits only for the time that `confirm` has left over. */
  release(): Promise<void> {
    return cleanUp({ release: this.lock.unlock, ttlSeconds: this.#lease.ttlSeconds }, this.#cleanupWaitMs);
  }

  async #wasHeldToEnd(): Promise<boolean> {
    const current = await this.#readKey(CLEANUP_WAIT_MS);
    if (current === 'Unknown' && !this.lock.lost.aborted) return true;
    if (current !== 'Unknown' && current !== null) return isSameEntry(this.#place, current);
    if (this.#deletion === null) return false;
    const { revision, isRange } = this.#deletion;
    // The count of a range does not show which keys existed, so the job fails without evidence. That is worth a longer wait.
    const deleted = await this.#readKey(isRange ? HISTORY_WAIT_MS : CLEANUP_WAIT_MS, revision - 1);
    return deleted === 'Unknown' ? !isRange : isSameEntry(this.#place, deleted);
  }

  async #readKey(limitMs: number, revision?: number): Promise<KeyValue | null | 'Unknown'> {
    const startedAtMs = performance.now();
    const reading = new AbortController();
    const { signal } = reading;
    const read = () => readEntryKey(this.#client, this.#place, { revision, signal, keysOnly: true });
    try {
      const result = getRequestQueue(this.#client, 'Confirm').run(read, { signal });
      return await waitFor(result, limitMs, () => new Error('still reading'));
    } catch {
      reading.abort();
      return 'Unknown';
    } finally {
      this.#cleanupWaitMs = Math.max(0, startedAtMs + this.#cleanupWaitMs - performance.now());
    }
  }

  #trackDeletion(outcome: Promise<Deletion | null>): void {
    if (this.#lease.mayHaveExpired) return;
    const pending = outcome.then((deletion) => {
      this.#pendingDeletions.delete(pending);
      // A repeated idempotency key returns the result of a write that may precede the lock.
      if (deletion === null || deletion.revision <= this.#place.createRevision) return;
      if (this.#deletion === null || deletion.revision < this.#deletion.revision) this.#deletion = deletion;
    });
    this.#pendingDeletions.add(pending);
  }

  /** A deletion's event can overtake its response. Aborting `lost` at once would cancel a call that carries that signal. */
  async #waitForDeletions(): Promise<void> {
    const responses = Promise.all(this.#pendingDeletions);
    await waitFor(responses, CLEANUP_WAIT_MS, () => new Error('still deleting')).catch(() => undefined);
  }

  #lose(reason: unknown): void {
    if (this.#lost.signal.aborted) return;
    this.#monitoring.abort();
    this.#lost.abort(reason);
    this.#end();
    // With a live lease, a key that an administrator restores would block the queue forever.
    void cleanUp(this.#lease);
  }

  async #unlock(options?: CallOptions): Promise<void> {
    this.#monitoring.abort();
    this.#end();
    if (this.#lost.signal.aborted) return;
    await this.#lease.release(options);
    getMonitor(this.#client).reportDeparture(this.#place.key);
  }
}

/**
 * Releases a lease, and never rejects. It waits briefly, so that the lock is free when a caller continues. During an
 * outage, the attempts continue in the background until the lease would expire anyway.
 */
export async function cleanUp(
  lease: Pick<HeldLease, 'release' | 'ttlSeconds'>,
  waitMs: number = CLEANUP_WAIT_MS,
): Promise<void> {
  const releasing = lease.release({ timeoutMs: Math.min(LONGEST_UNLOCK_MS, lease.ttlSeconds * 1000) });
  await waitFor(releasing, waitMs, () => new Error('still unlocking')).catch(() => undefined);
}
