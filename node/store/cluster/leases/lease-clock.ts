/**
 * Tracks lease expiry on the leader. Each new leader creates a clock from the remaining TTLs in the last checkpoints,
 * and all of the clock's decisions go through the log. Times are in milliseconds on one monotonic clock.
 */
import { invariant } from '../../commands/errors.ts';
import type { Lease } from '../../commands/types.ts';
import type { LeaseId } from '../../keys/types.ts';
import { Heap } from './heap.ts';

/** A lease with a longer TTL is checkpointed at this interval, so that elections do not reset it (etcd issue 9888). */
export const CHECKPOINT_INTERVAL_MS: number = 5 * 60 * 1000;
export const MAX_CHECKPOINTS_PER_ENTRY = 1000;
const MAX_EXPIRIES_PER_ENTRY = 100;
/** Writes wait while an entry deletes the keys of its leases. This many keys take tens of milliseconds. */
export const MAX_KEYS_PER_EXPIRY = 1000;
/** The assumed size of a lease whose keys are not counted yet. An expiry never waits for a count. */
const ASSUMED_KEY_COUNT = MAX_KEYS_PER_EXPIRY / 4;
/** Counting stays several entries ahead, so that it does not limit the expiry rate. */
const LEASES_COUNTED_AHEAD = 4 * MAX_EXPIRIES_PER_ENTRY;
/** The maximum number of expired leases that are sorted at a time. */
const MAX_ORDERED_EXPIRIES = 1 << 14;

type Countdown = {
  readonly id: LeaseId;
  readonly epoch: number;
  readonly ttlSeconds: number;
  expiresAtMs: number;
  /** Whether the lease was removed, or granted again under the same ID. Its timers are then ignored. */
  isRemoved: boolean;
  /** Whether an entry that expires the lease is in flight. */
  isExpiring: boolean;
  /** Whether a checkpoint with less than the full TTL may be in the log. */
  isShortened: boolean;
  /** The number of full-TTL checkpoints in flight. While there are any, no checkpoint with a shorter TTL is created. */
  fullTtlCheckpoints: number;
  /** The number of keep-alives in progress. The lease does not expire while there are any. */
  holds: number;
  /** The number of keys, if they were counted since the lease became overdue. */
  keyCount: number | null;
};

/** A lease to expire, unless its ID has been granted again since. */
export type Expiry = { readonly id: LeaseId; readonly epoch: number };

export type LeaseCheckpoint = { readonly id: LeaseId; readonly remainingSeconds: number };

/** The time at which to check a lease. It fires when `due` or `checkpointsDue` is next called after that time. */
type Timer = { readonly atMs: number; readonly lease: Countdown };

export class LeaseClock {
  readonly #leases = new Map<LeaseId, Countdown>();
  /**
   * One timer for each lease that is not expiring. Renewals do not move timers: a timer
   * that fires early is rescheduled.
   */
  readonly #expiries = new Heap<Timer>(isEarlier);
  /**
   * Leases whose timer has fired, highest ID first. They are expired in ID order, because their keys are indexed by
   * lease ID and adjacent leases cost one read. Each can still be renewed until `due` returns it.
   */
  #overdue: Countdown[] = [];
  readonly #checkpoints = new Heap<Timer>(isEarlier);
  /** The number of removed leases that may still have timers. */
  #removedCount = 0;

  /** Call when this member becomes the leader. */
  start(leases: Iterable<Lease>, nowMs: number): void {
    invariant(this.#leases.size === 0, 'a lease clock is started once');
    for (const lease of leases) this.add(lease, nowMs);
  }

  /** Starts the countdown of a granted lease. */
  add(lease: Lease, nowMs: number): void {
    const { id, epoch, ttlSeconds, remainingSeconds } = lease;
    const isShortened = remainingSeconds < ttlSeconds;
    const expiresAtMs = nowMs + remainingSeconds * 1000;
    const countdown: Countdown = {
      id,
      epoch,
      ttlSeconds,
      expiresAtMs,
      isRemoved: false,
      isExpiring: false,
      isShortened,
      fullTtlCheckpoints: 0,
      holds: 0,
      keyCount: null,
    };
    this.remove(id);
    this.#leases.set(id, countdown);
    this.#expiries.push({ atMs: expiresAtMs, lease: countdown });
    if (ttlSeconds * 1000 > CHECKPOINT_INTERVAL_MS) {
      this.#checkpoints.push({ atMs: nowMs + CHECKPOINT_INTERVAL_MS, lease: countdown });
    }
  }

  /** Forgets a lease that was revoked or has expired. */
  remove(id: LeaseId): void {
    const removed = this.#leases.get(id);
    if (removed === undefined) return;
    removed.isRemoved = true;
    this.#leases.delete(id);
    // Timers can be years away. Sweeping them in proportion to the live leases costs constant time per removal.
    if (++this.#removedCount <= this.#leases.size / 4) return;
    this.#removedCount = 0;
    for (const timers of [this.#expiries, this.#checkpoints]) timers.retain(({ lease }) => !lease.isRemoved);
  }

  /**
   * Resets a lease to its full TTL. Returns false if the lease is unknown or expiring, in which case the renewal must
   * fail. Call `startFullTtlCheckpoint` next, to learn whether the response must wait for a checkpoint.
   */
  renew(id: LeaseId, nowMs: number): boolean {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.isExpiring) return false;
    lease.expiresAtMs = nowMs + lease.ttlSeconds * 1000;
    return true;
  }

  /**
   * Returns true if a full-TTL checkpoint must be committed before the renewal is acknowledged. Otherwise the next
   * leader would count from the shorter TTL in the log and expire the lease too early. After a true result, call
   * `endFullTtlCheckpoint`.
   */
  startFullTtlCheckpoint(id: LeaseId): boolean {
    const lease = this.#leases.get(id);
    if (!lease?.isShortened) return false;
    lease.fullTtlCheckpoints += 1;
    return true;
  }

  /**
   * @param isApplied whether the checkpoint was applied. If it failed or its outcome is unknown, the renewal must not
   * be acknowledged.
   */
  endFullTtlCheckpoint(id: LeaseId, isApplied: boolean): void {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.fullTtlCheckpoints === 0) return;
    lease.fullTtlCheckpoints -= 1;
    if (isApplied) lease.isShortened = false;
  }

  /** Stops a lease's countdown. The returned function restarts it from the full TTL. */
  hold(id: LeaseId): (nowMs: number) => void {
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.isExpiring) return () => {};
    lease.holds += 1;
    return (nowMs) => {
      lease.holds -= 1;
      lease.expiresAtMs = nowMs + lease.ttlSeconds * 1000;
    };
  }

  /** Whether this grant of the lease has a countdown. */
  has({ id, epoch }: Lease): boolean {
    return this.#leases.get(id)?.epoch === epoch;
  }

  isExpiring(id: LeaseId): boolean {
    return this.#leases.get(id)?.isExpiring ?? false;
  }

  /** The time left, never below 0; 0 for an unknown lease. */
  remainingMs(id: LeaseId, nowMs: number): number {
    return Math.max(0, (this.#leases.get(id)?.expiresAtMs ?? 0) - nowMs);
  }

  /** Returns the leases to expire in one entry, and marks them as expiring. Later calls return the rest. */
  due(nowMs: number): Expiry[] {
    if (this.#overdue.length === 0) this.#overdue = this.#takeOverdue(nowMs);
    const due: Expiry[] = [];
    let keyCount = 0;
    while (due.length < MAX_EXPIRIES_PER_ENTRY) {
      const lease = this.#overdue.pop();
      if (lease === undefined) break;
      if (lease.isRemoved) continue;
      if (lease.holds > 0) lease.expiresAtMs = nowMs + lease.ttlSeconds * 1000;
      if (lease.expiresAtMs > nowMs) {
        this.#expiries.push({ atMs: lease.expiresAtMs, lease });
        continue;
      }
      keyCount += lease.keyCount ?? ASSUMED_KEY_COUNT;
      if (keyCount > MAX_KEYS_PER_EXPIRY && due.length > 0) {
        this.#overdue.push(lease);
        break;
      }
      lease.isExpiring = true;
      due.push({ id: lease.id, epoch: lease.epoch });
    }
    return due;
  }

  /** The leases that `due` returns next and whose keys are not counted yet, in ID order. */
  listUncounted(nowMs: number): LeaseId[] {
    const uncounted: LeaseId[] = [];
    for (let at = this.#overdue.length - 1, seen = 0; at >= 0 && seen < LEASES_COUNTED_AHEAD; at -= 1) {
      const { id, isRemoved, expiresAtMs, keyCount } = this.#overdue[at]!;
      if (isRemoved || expiresAtMs > nowMs) continue;
      if (keyCount === null) uncounted.push(id);
      seen += 1;
    }
    return uncounted;
  }

  setKeyCounts(keyCounts: ReadonlyMap<LeaseId, number>): void {
    for (const [id, keyCount] of keyCounts) {
      const lease = this.#leases.get(id);
      if (lease !== undefined) lease.keyCount = keyCount;
    }
  }

  /** Takes the leases whose timer has fired, highest ID first. */
  #takeOverdue(nowMs: number): Countdown[] {
    const overdue: Countdown[] = [];
    while (overdue.length < MAX_ORDERED_EXPIRIES) {
      const timer = this.#expiries.peek();
      if (timer === null || timer.atMs > nowMs) break;
      this.#expiries.pop();
      timer.lease.keyCount = null;
      overdue.push(timer.lease);
    }
    return overdue.sort((a, b) => (a.id < b.id ? 1 : -1));
  }

  /** Makes these leases due again after their expiry entry failed. They can be renewed until `due` returns them. */
  retryExpiry(leases: Iterable<Expiry>, nowMs: number): void {
    for (const { id } of leases) {
      const lease = this.#leases.get(id);
      if (!lease?.isExpiring) continue;
      lease.isExpiring = false;
      this.#expiries.push({ atMs: nowMs, lease });
    }
  }

  /** Returns up to 1000 checkpoints that are due for long leases. Later calls return the rest. */
  checkpointsDue(nowMs: number): readonly LeaseCheckpoint[] {
    const due: LeaseCheckpoint[] = [];
    while (due.length < MAX_CHECKPOINTS_PER_ENTRY) {
      const timer = this.#checkpoints.peek();
      if (timer === null || timer.atMs > nowMs) break;
      this.#checkpoints.pop();
      const { lease } = timer;
      if (lease.isRemoved) continue;
      // Reschedule even an expiring lease, because the expiry may fail and the holder may then renew it.
      this.#checkpoints.push({ atMs: nowMs + CHECKPOINT_INTERVAL_MS, lease });
      const checkpoint = lease.isExpiring ? null : checkpointOf(lease, nowMs);
      if (checkpoint !== null) due.push(checkpoint);
    }
    return due;
  }

  /**
   * Yields checkpoints for all leases below their full TTL, in groups of at most 1000. Used before a leadership
   * transfer, because the next leader starts from the TTLs in the log.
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
}

/** Returns the checkpoint for a lease, or null if the lease has its full TTL or is being renewed. */
function checkpointOf(lease: Countdown, nowMs: number): LeaseCheckpoint | null {
  // Checkpoint an overdue lease too. Otherwise the next leader would restart its TTL.
  const remainingSeconds = Math.max(1, Math.ceil((lease.expiresAtMs - nowMs) / 1000));
  if (remainingSeconds >= lease.ttlSeconds || lease.fullTtlCheckpoints > 0 || lease.holds > 0) return null;
  lease.isShortened = true;
  return { id: lease.id, remainingSeconds };
}

function isEarlier(a: Timer, b: Timer): boolean {
  return a.atMs < b.atMs;
}
