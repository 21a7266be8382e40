/**
 * The memory that a member spends on its clients: request bodies, reads in progress, unread responses and watches.
 * When it is spent, the largest consumers are refused first (shared-limit.ts).
 *
 * One reservation at a time may be *oversized*, and then does not count toward the limit. This lets a request succeed
 * that is larger than the budget, and it keeps half-finished reads from waiting for each other forever.
 */
import type { Clock, Timer } from '../../platform/runtime/clock.ts';
import type { Client } from './client.ts';
import { LimitError, overloaded } from './limit-error.ts';
import type { Limits } from './limits.ts';
import { RoundRobin } from './round-robin.ts';
import { SharedLimit } from './shared-limit.ts';

/** `request` covers a request and its result until the response is complete. `body` is a large body (upload.ts). */
export type MemoryUse = 'request' | 'body' | 'response' | 'watch';

export type MemoryLimits = {
  readonly budgetBytes: number;
  readonly maxOversizedBytes: number;
};

/** Every connection may hold this much. The limit on connections bounds the total. */
const GUARANTEED_BYTES = 8 << 10;
const SMALL_REQUEST_BYTES = 256 << 10;
const LARGE_SHARE = 1 / 4;
/** A write is copied on its way into the log, and the rest of the budget must hold the requests that wait. */
const BODIES_SHARE = 1 / 4;
/** The interval between fruitless searches for reservations to evict, and between retries of waiting ones. */
const RETRY_INTERVAL_MS = 25;

type Waiter = {
  readonly client: Client;
  readonly reservation: Reservation;
  readonly bytes: number;
  readonly resume: () => void;
};

export class MemoryBudget {
  limitBytes: number;
  maxOversizedBytes: number;
  readonly bytesByUse: Record<MemoryUse, number> = { request: 0, body: 0, response: 0, watch: 0 };
  /** Whether the process is close to its memory limit (memory-pressure.ts). Large requests then get less. */
  isUnderPressure = false;
  readonly clock: Clock;
  readonly limits: Limits;
  readonly #shared = new SharedLimit('memory', () => this.limitBytes);
  readonly #bodies = new SharedLimit('bodies', () => Math.floor(this.limitBytes * BODIES_SHARE));
  readonly #evictable = new Set<Reservation>();
  readonly #waiters = new RoundRobin<Waiter>();
  #oversized: Reservation | null = null;
  #lastEvictionMs = Number.NEGATIVE_INFINITY;
  #retry: Timer | null = null;
  #isResumeDue = false;

  constructor({ budgetBytes, maxOversizedBytes }: MemoryLimits, clock: Clock, limits: Limits) {
    this.limitBytes = budgetBytes;
    this.maxOversizedBytes = maxOversizedBytes;
    this.clock = clock;
    this.limits = limits;
    limits.track('memory', () => this.#shared);
    limits.track('request_bodies', () => this.#bodies);
    limits.track('request_memory', () => ({ used: this.#oversized?.bytes ?? 0, limit: this.maxOversizedBytes }));
  }

  get usedBytes(): number {
    return this.#shared.used + (this.#oversized?.bytes ?? 0);
  }

  get waitingCount(): number {
    return this.#waiters.size;
  }

  usedBytesOf(client: Client): number {
    return client.usage.memory + (this.#oversized?.client === client ? this.#oversized.bytes : 0);
  }

  /** @param evict asks the holder to free the memory. The holder may decline by doing nothing. */
  reserve(client: Client, use: MemoryUse, evict: (() => void) | null = null): Reservation {
    return new Reservation(this, client, use, evict);
  }

  /** Charges memory that the member itself holds until it stops. */
  setAside(bytes: number): void {
    this.#shared.setAside(bytes);
  }

  get spentReason(): string {
    return `its memory budget of ${this.limitBytes} bytes for clients is spent (--memory-limit)`;
  }

  /** Counts a refusal, and returns its error. */
  refuse(client: Client): LimitError {
    return this.limits.record(client, overloaded('memory', this.spentReason));
  }

  /** Whether the client's next few requests would fit. A client that holds almost nothing is never kept waiting. */
  hasHeadroom(client: Client): boolean {
    const bytes = Math.min(SMALL_REQUEST_BYTES, this.limitBytes / 128);
    if (client.usage.memory <= GUARANTEED_BYTES || this.#shared.allows(client, bytes, true)) return true;
    return this.makeSpace(this.reserve(client, 'request'), bytes);
  }

  // The remaining methods implement `Reservation`.

  makeSpace(reservation: Reservation, bytes: number): boolean {
    if (this.#waitsForBodies(reservation)) return false;
    if (this.#fits(reservation, bytes)) return true;
    this.#evictFor(reservation, bytes);
    return this.#fits(reservation, bytes);
  }

  makeOversized(reservation: Reservation): boolean {
    if (this.#oversized === null) {
      this.#oversized = reservation;
      this.#shared.add(reservation.client, -reservation.bytes);
    }
    return this.#oversized === reservation;
  }

  isOverdrawnBy(reservation: Reservation): boolean {
    return reservation !== this.#oversized && this.#shared.isOverdrawnBy(reservation.client);
  }

  /** Records that a reservation has changed by this many bytes. */
  count(reservation: Reservation, bytes: number): void {
    const { client } = reservation;
    this.bytesByUse[reservation.use] += bytes;
    if (reservation.use === 'body') {
      this.#bodies.add(client, bytes);
      if (bytes < 0) this.#resumeSoon();
    }
    if (reservation.evict !== null) {
      if (reservation.bytes === 0) this.#evictable.delete(reservation);
      else if (reservation.bytes === bytes) this.#evictable.add(reservation);
    }
    if (reservation !== this.#oversized) {
      this.#shared.add(client, bytes);
    } else if (
      bytes <= 0 &&
      (reservation.bytes <= GUARANTEED_BYTES || this.#shared.allows(client, reservation.bytes))
    ) {
      this.#oversized = null;
      this.#shared.add(client, reservation.bytes);
      // Not immediately: a finished read must first be able to pass its place on to its response.
      this.#resumeSoon();
    }
  }

  enqueue(waiter: Waiter): () => void {
    this.#waiters.push(waiter);
    if (waiter.reservation.use === 'body') this.#resumeSoon();
    else this.#retry ??= this.clock.after(0, () => this.#resumeWaiters());
    return () => this.#waiters.delete(waiter);
  }

  /**
   * The last body may exceed their limit, so that smaller ones cannot starve it. That can use up the reserve, so the
   * first body of each connection has a larger one, and that of each host a still larger one.
   */
  #waitsForBodies({ use, client }: Reservation): boolean {
    if (use !== 'body' || this.#bodies.allows(client, 1)) return false;
    const factor = client.host.usage.bodies === 0 ? 2 : 5 / 4;
    return client.usage.bodies > 0 || this.#bodies.used >= factor * this.#bodies.limit;
  }

  #fits(reservation: Reservation, bytes: number): boolean {
    const { client } = reservation;
    const totalBytes = reservation.bytes + bytes;
    if (reservation === this.#oversized) return totalBytes <= this.maxOversizedBytes;
    if (client.usage.memory + bytes <= GUARANTEED_BYTES) return true;
    if (totalBytes <= SMALL_REQUEST_BYTES) return this.#shared.allows(client, bytes, true);
    if (this.isUnderPressure && client.host.usage.memory + bytes > this.limitBytes * LARGE_SHARE) return false;
    return this.#shared.allows(client, bytes);
  }

  /** Evicts other reservations until the bytes fit, starting with the largest consumer. */
  #evictFor(reservation: Reservation, bytes: number): void {
    const nowMs = this.clock.nowMs();
    if (nowMs - this.#lastEvictionMs < RETRY_INTERVAL_MS) return;
    if (reservation !== this.#oversized) this.#oversized?.evict?.();
    const { client } = reservation;
    const victims = [...this.#evictable].sort((a, b) => compareUsage(b.client, a.client));
    for (const victim of victims) {
      // Watch queues free some extra space. They grow event by event, and each event would otherwise sort them again.
      if (this.#fits(reservation, bytes + (victim.use === 'watch' ? this.limitBytes / 32 : 0))) return;
      // Requests and responses give way only if they have stalled. Watch queues always do, so spare the smaller ones.
      const isSpared = victim.use === 'watch' && compareUsage(victim.client, client) < 0;
      if (victim !== reservation && victim.bytes > 0 && !isSpared) victim.evict!();
    }
    this.#lastEvictionMs = nowMs;
  }

  #resumeSoon(): void {
    if (this.#isResumeDue || this.#waiters.size === 0) return;
    this.#isResumeDue = true;
    this.clock.soon(() => {
      this.#isResumeDue = false;
      this.#resumeWaiters();
    });
  }

  #resumeWaiters(): void {
    let next: Waiter | undefined;
    let isBodyWaiting = false;
    for (const waiter of this.#waiters) {
      if (waiter.reservation.tryAdd(waiter.bytes)) {
        this.#waiters.take(waiter);
        waiter.resume();
      } else if (this.#waitsForBodies(waiter.reservation)) isBodyWaiting = true;
      else next ??= waiter;
    }
    // An eviction may have ended the request in the meantime.
    if (next !== undefined && this.#oversized === null && this.#waiters.has(next)) {
      this.#waiters.take(next);
      this.makeOversized(next.reservation);
      next.reservation.add(next.bytes);
      next.resume();
    }
    if (isBodyWaiting) for (const holder of this.#evictable) if (holder.use === 'body') holder.evict!();
    this.#retry?.cancel();
    this.#retry = this.#waiters.size === 0 ? null : this.clock.after(RETRY_INTERVAL_MS, () => this.#resumeWaiters());
  }
}

function compareUsage(a: Client, b: Client): number {
  return a.host.usage.memory - b.host.usage.memory || a.usage.memory - b.usage.memory;
}

/** The memory of one request, response or watch. The ways to grow differ in what happens if the budget is spent. */
export class Reservation {
  readonly client: Client;
  use: MemoryUse;
  readonly evict: (() => void) | null;
  readonly #budget: MemoryBudget;
  #bytes = 0;
  #isClosed = false;

  constructor(budget: MemoryBudget, client: Client, use: MemoryUse, evict: (() => void) | null) {
    this.#budget = budget;
    this.client = client;
    this.use = use;
    this.evict = evict;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Counts bytes unconditionally. A negative number frees them. */
  add(bytes: number): void {
    const addedBytes = this.#isClosed ? 0 : bytes;
    this.#bytes += addedBytes;
    this.#budget.count(this, addedBytes);
  }

  tryAdd(bytes: number): boolean {
    const fits = bytes <= 0 || this.#budget.makeSpace(this, bytes);
    if (fits) this.add(bytes);
    return fits;
  }

  /** For input, which cannot wait without being held. @throws LimitError */
  addOrThrow(bytes: number): void {
    if (this.tryAdd(bytes)) return;
    this.#assertPossible(bytes);
    const budget = this.#budget;
    const isLarge = this.#bytes + bytes > budget.limitBytes * LARGE_SHARE;
    if (!isLarge || !budget.makeOversized(this)) throw budget.refuse(this.client);
    this.add(bytes);
  }

  /** For output that already exists. Returns false if the holder must discard it and release the reservation. */
  overdraw(bytes: number): boolean {
    if (this.tryAdd(bytes)) return true;
    this.#budget.makeOversized(this);
    this.add(bytes);
    return !this.#budget.isOverdrawnBy(this);
  }

  /**
   * Calls `resume` once the bytes are added. Returns a function that stops waiting.
   * @throws LimitError if they can never fit
   */
  enqueue(bytes: number, resume: () => void): () => void {
    this.#assertPossible(bytes);
    return this.#budget.enqueue({ client: this.client, reservation: this, bytes, resume });
  }

  /** Frees all bytes. The reservation can be used again. */
  release(): void {
    if (this.#bytes !== 0) this.add(-this.#bytes);
  }

  /** Frees all bytes, and counts no more. A holder can end while it grows, by evicting its own stalled response. */
  close(): void {
    this.release();
    this.#isClosed = true;
  }

  #assertPossible(bytes: number): void {
    const { maxOversizedBytes } = this.#budget;
    if (this.#bytes + bytes <= maxOversizedBytes) return;
    throw new LimitError(
      'too_large',
      `the request needs more than the ${maxOversizedBytes} bytes of memory that this member allows one request: ` +
        'use fewer keys at a time, or raise the memory limit (--memory-limit)',
      'request_memory',
    );
  }
}
