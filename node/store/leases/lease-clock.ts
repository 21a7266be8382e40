/**
 * Tells when leases are due, as the leader counts it. A new clock is made at each election, from the seconds that the
 * last checkpoints left; everything else that it decides goes through the log. Times are of one monotonic clock, in
 * milliseconds.
 */
import { invariant } from '../errors.ts';
import type { Lease, LeaseId } from '../types.ts';
import { Heap } from './heap.ts';

/**
 * A lease that lives longer than this is checkpointed this often, so that elections do not make it start anew (etcd
 * issue 9888).
 */
export const CHECKPOINT_INTERVAL_MS: number = 5 * 60 * 1000;
/** The most leases that one entry tells the time of. */
export const MAX_CHECKPOINTS_PER_ENTRY = 1000;
/** The most leases that one entry ends, with all their keys: whoever reads or writes waits for the whole of it. */
const MAX_EXPIRIES_PER_ENTRY = 100;
/** How many leases that are over are put in order at a time. */
const MAX_ORDERED_EXPIRIES = 1 << 14;

type Running = {
  readonly id: LeaseId;
  readonly epoch: number;
  readonly ttlSeconds: number;
  expiresAtMs: number;
  /** Whether an entry that expires the lease is on its way through the log. */
  isExpiring: boolean;
  /** Whether the log holds, or may hold, fewer remaining seconds than the lease was granted. */
  isShortened: boolean;
  /** How many checkpoints of the full time are on their way: none of a shorter time may follow them unnoticed. */
  restoring: number;
};

/** A lease that is to end, as long as it was not granted anew under the same id. */
export type Expiry = { readonly id: LeaseId; readonly epoch: number };

export type LeaseCheckpoint = { readonly id: LeaseId; readonly remainingSeconds: number };

type Alarm = { readonly atMs: number; readonly lease: Running };

export class LeaseClock {
  readonly #leases = new Map<LeaseId, Running>();
  /** One alarm for each lease that is not expiring. A renewal moves none: an alarm that rings too early is put back. */
  readonly #expiries = new Heap<Alarm>(isEarlier);
  /**
   * Leases whose alarm has rung, the highest id first. Leases that end together are expired in order of id, because their keys
   * are found by that: neighbours cost one read. Until an entry takes it, a lease can still be renewed.
   */
  #over: Running[] = [];
  readonly #checkpoints = new Heap<Alarm>(isEarlier);

  /** To be called when this member has just become leader. */
  start(leases: Iterable<Lease>, nowMs: number): void {
    invariant(this.#leases.size === 0, 'a lease clock is started once');
    for (const lease of leases) this.add(lease, nowMs);
  }

  /** Begins to count down a lease that was granted. */
  add(lease: Lease, nowMs: number): void {
    const { id, epoch, ttlSeconds, remainingSeconds } = lease;
    const isShortened = remainingSeconds < ttlSeconds;
    const expiresAtMs = nowMs + remainingSeconds * 1000;
    const running: Running = { id, epoch, ttlSeconds, expiresAtMs, isExpiring: false, isShortened, restoring: 0 };
    this.#leases.set(id, running);
    this.#expiries.push({ atMs: expiresAtMs, lease: running });
    if (ttlSeconds * 1000 > CHECKPOINT_INTERVAL_MS) {
      this.#checkpoints.push({ atMs: nowMs + CHECKPOINT_INTERVAL_MS, lease: running });
    }
  }

  /** Forgets a lease that was revoked or has expired. */
  remove(id: LeaseId): void {
    this.#leases.delete(id);
  }

  /**
   * Gives a lease its full time again. False when it is unknown or being expired: the holder must not be told that it
   * still has it. Where `startRestore` then returns true, the answer to the holder has to wait.
   */
  renew(id: LeaseId, nowMs: number): boolean {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.isExpiring) return false;
    lease.expiresAtMs = nowMs + lease.ttlSeconds * 1000;
    return true;
  }

  /**
   * True when a checkpoint of the full time must be committed before a renewal is answered: else the next leader
   * would count from the shorter time in the log, and expire a lease whose holder was promised more. Each true is
   * followed by `endRestore`.
   */
  startRestore(id: LeaseId): boolean {
    const lease = this.#leases.get(id);
    if (!lease?.isShortened) return false;
    lease.restoring += 1;
    return true;
  }

  /** @param isApplied false when the checkpoint was not taken or its fate is unknown: the renewal must not be answered */
  endRestore(id: LeaseId, isApplied: boolean): void {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.restoring === 0) return;
    lease.restoring -= 1;
    if (isApplied) lease.isShortened = false;
  }

  isExpiring(id: LeaseId): boolean {
    return this.#leases.get(id)?.isExpiring ?? false;
  }

  /** The time left, never below 0; 0 for an unknown lease. */
  remainingMs(id: LeaseId, nowMs: number): number {
    return Math.max(0, (this.#leases.get(id)?.expiresAtMs ?? 0) - nowMs);
  }

  /** Leases to expire by one entry; the rest at the next call. They count as expiring from now on. */
  due(nowMs: number): Expiry[] {
    if (this.#over.length === 0) this.#over = this.#takeOver(nowMs);
    const due: Expiry[] = [];
    while (due.length < MAX_EXPIRIES_PER_ENTRY) {
      const lease = this.#over.pop();
      if (lease === undefined) break;
      if (!this.#isCurrent(lease)) continue;
      if (lease.expiresAtMs > nowMs) {
        this.#expiries.push({ atMs: lease.expiresAtMs, lease });
        continue;
      }
      lease.isExpiring = true;
      due.push({ id: lease.id, epoch: lease.epoch });
    }
    return due;
  }

  /** Leases whose alarm has rung, the highest id first. */
  #takeOver(nowMs: number): Running[] {
    const over: Running[] = [];
    while (over.length < MAX_ORDERED_EXPIRIES) {
      const alarm = this.#expiries.peek();
      if (alarm === null || alarm.atMs > nowMs) break;
      this.#expiries.pop();
      over.push(alarm.lease);
    }
    return over.sort((a, b) => (a.id < b.id ? 1 : -1));
  }

  /** Makes these leases due again, because the entry that was to expire them changed nothing. Until the next one they can be renewed. */
  retryExpiry(leases: Iterable<Expiry>, nowMs: number): void {
    for (const { id } of leases) {
      const lease = this.#leases.get(id);
      if (!lease?.isExpiring) continue;
      lease.isExpiring = false;
      this.#expiries.push({ atMs: nowMs, lease });
    }
  }

  /** Long leases whose remaining time is to be put in the log, at most 1000; the rest at the next call. */
  checkpointsDue(nowMs: number): readonly LeaseCheckpoint[] {
    const due: LeaseCheckpoint[] = [];
    while (due.length < MAX_CHECKPOINTS_PER_ENTRY) {
      const alarm = this.#checkpoints.peek();
      if (alarm === null || alarm.atMs > nowMs) break;
      this.#checkpoints.pop();
      const { lease } = alarm;
      if (!this.#isCurrent(lease)) continue;
      // Also while the lease is expiring: its expiry may not be taken, and its holder then renews it.
      this.#checkpoints.push({ atMs: nowMs + CHECKPOINT_INTERVAL_MS, lease });
      const checkpoint = lease.isExpiring ? null : checkpointOf(lease, nowMs);
      if (checkpoint !== null) due.push(checkpoint);
    }
    return due;
  }

  /**
   * Checkpoints of every lease that has not its full time, in portions of at most 1000: another member is about to lead, and begins with the
   * seconds that the log has.
   */
  *lastCheckpoints(nowMs: number): Generator<readonly LeaseCheckpoint[]> {
    let portion: LeaseCheckpoint[] = [];
    for (const lease of this.#leases.values()) {
      const checkpoint = lease.isExpiring ? null : checkpointOf(lease, nowMs);
      if (checkpoint === null) continue;
      portion.push(checkpoint);
      if (portion.length < MAX_CHECKPOINTS_PER_ENTRY) continue;
      yield portion;
      portion = [];
    }
    if (portion.length > 0) yield portion;
  }

  /** Whether the clock still counts this lease: it may have been removed, or granted anew under the same id. */
  #isCurrent(lease: Running): boolean {
    return this.#leases.get(lease.id) === lease;
  }
}

/** The checkpoint of a lease; null where the log need not say less than the full time. */
function checkpointOf(lease: Running, nowMs: number): LeaseCheckpoint | null {
  // A lease that is over and still waits for its entry would begin anew under the next leader if the log did not tell.
  const remainingSeconds = Math.max(1, Math.ceil((lease.expiresAtMs - nowMs) / 1000));
  if (remainingSeconds >= lease.ttlSeconds || lease.restoring > 0) return null;
  lease.isShortened = true;
  return { id: lease.id, remainingSeconds };
}

function isEarlier(a: Alarm, b: Alarm): boolean {
  return a.atMs < b.atMs;
}
