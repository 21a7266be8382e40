/**
 * Batches linearizable reads (Raft thesis, section 6.4). All reads that arrive in one iteration share one read index,
 * and wait until this member has applied it.
 */

import type { RequestError } from '../../../platform/runtime/request-error.ts';
import { TurnoverMap } from '../../../platform/runtime/turnover-map.ts';

type Waiter = {
  readonly deadlineMs: number;
  /** Extends the deadline once the read index is known. */
  readonly applyGraceMs: number;
  /** Called instead of `resolve` if the read index is known, but applying it is slow. */
  readonly overtake?: () => void;
  readonly mayForward: boolean;
  readonly resolve: () => void;
  readonly reject: (error: RequestError) => void;
};

type Round = { readonly waiters: Waiter[]; readonly askedMs: number };

type Unapplied = Round & { readonly index: number };

/** Applying is slow if a read has waited this long for it. */
const SLOW_APPLY_MS = 100;

export class PendingReads {
  /** A round is retried after this time, because the request or its response may have been lost. */
  readonly #retryAfterMs: number;
  #lastRequestId = 0;
  #arrived: Waiter[] = [];
  readonly #asked = new TurnoverMap<Round>();
  #unapplied: Unapplied[] = [];
  /** Until this index is applied, applying is known to be slow. */
  #slowIndex = 0;

  constructor(retryAfterMs: number) {
    this.#retryAfterMs = retryAfterMs;
  }

  get count(): number {
    let count = this.#arrived.length;
    for (const round of this.#asked.values()) count += round.waiters.length;
    for (const entry of this.#unapplied) count += entry.waiters.length;
    return count;
  }

  wait(deadlineMs: number, mayForward: boolean, applyGraceMs = 0): Promise<void> {
    return new Promise((resolve, reject) =>
      this.#arrived.push({ deadlineMs, applyGraceMs, mayForward, resolve, reject }),
    );
  }

  /** Like `wait`, but resolves to false instead of waiting for a slow entry. */
  waitUnlessSlow(deadlineMs: number, mayForward: boolean): Promise<boolean> {
    return new Promise((settle, reject) => {
      const outcomes = { resolve: () => settle(true), overtake: () => settle(false), reject };
      this.#arrived.push({ deadlineMs, applyGraceMs: SLOW_APPLY_MS, mayForward, ...outcomes });
    });
  }

  /** The age of the oldest round whose read index is known but not applied, or 0 if there is none. */
  readWaitMs(nowMs: number): number {
    return nowMs - (this.#unapplied[0]?.askedMs ?? nowMs);
  }

  get hasArrived(): boolean {
    return this.#arrived.length > 0;
  }

  /** Starts a round with all new reads. Returns the request ID for the core, or 0 if there are no new reads. */
  startRound(nowMs: number): number {
    if (this.#arrived.length === 0) return 0;
    const id = ++this.#lastRequestId;
    this.#asked.set(id, { waiters: this.#arrived, askedMs: nowMs });
    this.#arrived = [];
    return id;
  }

  /**
   * Returns the IDs of the rounds to request again. A round keeps its ID and its reads, so a late response to any of
   * its requests completes it.
   */
  retryOverdue(nowMs: number): number[] {
    const overdue = [...this.#asked].filter(([, { askedMs }]) => nowMs - askedMs > this.#retryAfterMs);
    for (const [id, { waiters }] of overdue) this.#asked.set(id, { waiters, askedMs: nowMs });
    return overdue.map(([id]) => id);
  }

  confirmed(requestId: number, index: number, appliedIndex: number): void {
    const round = this.#asked.get(requestId);
    if (round === undefined) return;
    this.#asked.delete(requestId);
    if (index <= appliedIndex) for (const waiter of round.waiters) waiter.resolve();
    else this.#unapplied.push({ index, waiters: round.waiters, askedMs: round.askedMs });
    if (appliedIndex < this.#slowIndex) for (const waiter of round.waiters) waiter.overtake?.();
  }

  /** Moves the reads of a round that the core dropped to the next round. */
  dropped(requestId: number): void {
    const round = this.#asked.get(requestId);
    if (round === undefined) return;
    this.#asked.delete(requestId);
    for (const waiter of round.waiters) this.#arrived.push(waiter);
  }

  completeThrough(appliedIndex: number): void {
    if (this.#unapplied.length === 0) return;
    const later: Unapplied[] = [];
    for (const entry of this.#unapplied) {
      if (entry.index > appliedIndex) later.push(entry);
      else for (const waiter of entry.waiters) waiter.resolve();
    }
    this.#unapplied = later;
  }

  /**
   * @param notApplied a function that creates the error for reads whose read index is known but was not applied in time
   */
  expire(nowMs: number, error: () => RequestError, notApplied: () => RequestError): void {
    this.#arrived = this.#arrived.filter((waiter) => isInTime(waiter, nowMs, error));
    for (const [id, round] of this.#asked) {
      const waiters = round.waiters.filter((waiter) => isInTime(waiter, nowMs, error));
      if (waiters.length === 0) this.#asked.delete(id);
      else this.#asked.set(id, { waiters, askedMs: round.askedMs });
    }
    for (const { askedMs, index, waiters } of this.#unapplied) {
      if (nowMs - askedMs < SLOW_APPLY_MS) continue;
      this.#slowIndex = Math.max(this.#slowIndex, index);
      // The waiters stay until their deadline, so that `readWaitMs` still shows the lag.
      for (const waiter of waiters) waiter.overtake?.();
    }
    this.#unapplied = this.#unapplied
      .map((entry) => ({
        ...entry,
        waiters: entry.waiters.filter((waiter) => isInTime(waiter, nowMs - waiter.applyGraceMs, notApplied)),
      }))
      .filter((entry) => entry.waiters.length > 0);
  }

  /** Rejects the reads that must not be forwarded to the leader. */
  rejectUnforwardable(error: () => RequestError): void {
    this.#arrived = this.#arrived.filter((waiter) => {
      if (!waiter.mayForward) waiter.reject(error());
      return waiter.mayForward;
    });
  }

  rejectAll(error: () => RequestError): void {
    const waiting = [...this.#arrived];
    for (const round of this.#asked.values()) waiting.push(...round.waiters);
    for (const entry of this.#unapplied) waiting.push(...entry.waiters);
    this.#arrived = [];
    this.#asked.clear();
    this.#unapplied = [];
    for (const waiter of waiting) waiter.reject(error());
  }
}

function isInTime(waiter: Waiter, nowMs: number, error: () => RequestError): boolean {
  if (waiter.deadlineMs > nowMs) return true;
  waiter.reject(error());
  return false;
}
