/**
 * The requests for writes that wait for their outcome on the member that took them.
 *
 * A proposal is handed to the leader of one term and of no other. As all entries of a term come before those of any
 * later term, the first applied entry of a later term proves that what is still waiting was never committed: it is
 * handed over again, to the new leader, without the risk of applying it twice.
 *
 * While a write waits for its turn it can still be given up at no cost. So it waits as long as its caller does, if only
 * others get through meanwhile.
 */
import type { Proposal, Result } from '../../store/types.ts';
import { RequestError } from '../request-error.ts';

export type Pending = {
  readonly sequence: number;
  /** The encoded proposal; the leader writes its time into it. */
  data: Buffer;
  /** When its caller gives up. */
  readonly deadlineMs: number;
  /** How long it waits while nothing happens: no write is applied, or the leader that it was handed to does not commit it. */
  readonly timeoutMs: number;
  /** When it came, or when it was handed to a leader. */
  sinceMs: number;
  /** Whether its caller is still there. */
  readonly isWanted: () => boolean;
  /** Whether the write may be handed over again even when its outcome is unknown: its key makes it apply only once. */
  readonly isIdempotent: boolean;
  readonly mayForward: boolean;
  /** A change of membership is never handed over again: the leader's checks of it hold for its own term alone. */
  readonly isConfiguration: boolean;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: RequestError) => void;
  /** The term of the leader that it was handed to; 0 while it waits for one. */
  term: number;
};

export class PendingWrites {
  readonly origin: number;
  readonly #maxCount: number;
  readonly #maxBytes: number;
  #lastSequence = 0;
  #bytes = 0;
  readonly #pending = new Map<number, Pending>();
  #waiting: Pending[] = [];
  #waitingBytes = 0;
  /**
   * Writes that are handed over again though an earlier leader may have committed them: a refusal does not prove that
   * they did not happen.
   */
  readonly #uncertain = new Set<number>();
  /** Writes that a leader may never have got. Their outcome is open until a later term, or until their time is over. */
  readonly #maybeLost = new Set<number>();
  #maybeLostBytes = 0;
  /** The lowest term in which a write was handed over that still waits; above any term when there is none. */
  #lowestTerm = Number.MAX_SAFE_INTEGER;
  /** When a write of any member was last applied: the turn of those that wait is nearer since. */
  lastAppliedMs: number = Number.NEGATIVE_INFINITY;

  /** @param origin drawn at random for this life of the process, so that entries of an earlier one match nothing */
  constructor(origin: number, maxCount: number, maxBytes: number) {
    this.origin = origin;
    this.#maxCount = maxCount;
    this.#maxBytes = maxBytes;
  }

  /** How many bytes of writes wait for a leader to take them. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** How many bytes of writes a leader was given and has not answered, but for those that may be lost. */
  get handedOverBytes(): number {
    return this.#bytes - this.#waitingBytes - this.#maybeLostBytes;
  }

  get count(): number {
    return this.#pending.size;
  }

  nextSequence(): number {
    return ++this.#lastSequence;
  }

  /** @throws RequestError `overloaded` past the limits, before memory grows */
  add(pending: Pending): void {
    this.#hold(pending);
    this.#waiting.push(pending);
    this.#waitingBytes += pending.data.length;
  }

  /** Adds a write that the leader has already taken in this term. */
  addHandedOver(pending: Pending, term: number): void {
    this.#hold(pending);
    this.markHandedOver([pending], term, pending.sinceMs);
  }

  /**
   * Takes writes that wait for a leader, oldest first, until they have this many bytes; the last one may go beyond. The
   * caller hands them over, or puts them back.
   * @param gone makes the error for a write whose caller waits no more: it is not handed over
   */
  takeWaiting(roomBytes: number, gone: () => RequestError): Pending[] {
    const taken: Pending[] = [];
    let bytes = 0;
    let count = 0;
    while (count < this.#waiting.length && bytes < roomBytes) {
      const pending = this.#waiting[count]!;
      count += 1;
      this.#waitingBytes -= pending.data.length;
      if (!this.#pending.has(pending.sequence)) continue;
      if (!pending.isWanted()) {
        this.reject(pending, gone());
        continue;
      }
      bytes += pending.data.length;
      taken.push(pending);
    }
    this.#waiting = count === this.#waiting.length ? [] : this.#waiting.slice(count);
    return taken;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  putBack(pendings: readonly Pending[]): void {
    const again = pendings.filter((pending) => !pending.isConfiguration);
    for (const pending of pendings) {
      // The leader's time is written into the data of a proposal, and a slow disk or peer may still be given those of the
      // last attempt.
      if (pending.term !== 0) pending.data = Buffer.from(pending.data);
      this.#settle(pending);
      pending.term = 0;
      if (pending.isConfiguration) this.reject(pending, changeLost());
    }
    for (const pending of again) this.#waitingBytes += pending.data.length;
    this.#waiting = [...again, ...this.#waiting];
  }

  markHandedOver(pendings: readonly Pending[], term: number, nowMs: number): void {
    for (const pending of pendings) {
      pending.term = term;
      pending.sinceMs = nowMs;
    }
    if (term < this.#lowestTerm) this.#lowestTerm = term;
  }

  /** Notes that what was handed over so far may have been lost on its way to the leader. */
  handedOverMayBeLost(): void {
    for (const { sequence, term, data } of this.#pending.values()) {
      if (term === 0 || this.#maybeLost.has(sequence)) continue;
      this.#maybeLost.add(sequence);
      this.#maybeLostBytes += data.length;
    }
  }

  /** Puts back writes that the leader of `term` did not take. */
  refused(sequences: readonly number[], term: number): void {
    const again: Pending[] = [];
    for (const sequence of sequences) {
      const pending = this.#pending.get(sequence);
      if (pending !== undefined && pending.term === term) again.push(pending);
    }
    this.putBack(again);
  }

  answer(proposal: Proposal, result: Result): void {
    if (proposal.origin !== this.origin) return;
    const pending = this.#pending.get(proposal.sequence);
    if (pending === undefined) return;
    this.#forget(pending);
    pending.resolve(result);
  }

  /** Notes that an entry of this term was applied: see the top of the file. */
  reachedTerm(term: number): void {
    if (this.#lowestTerm >= term) return;
    const again: Pending[] = [];
    let lowest = Number.MAX_SAFE_INTEGER;
    for (const pending of this.#pending.values()) {
      if (pending.term === 0) continue;
      if (pending.term < term) again.push(pending);
      else if (pending.term < lowest) lowest = pending.term;
    }
    this.#lowestTerm = lowest;
    this.putBack(again);
  }

  /** Notes that a snapshot took the place of entries that would have told the outcome of writes. */
  entriesSkipped(): void {
    const again: Pending[] = [];
    for (const pending of [...this.#pending.values()]) {
      if (pending.term === 0) continue;
      this.#uncertain.add(pending.sequence);
      if (pending.isIdempotent) again.push(pending);
      else
        this.reject(
          pending,
          outcomeUnknown('this member received a snapshot instead of the entries that contain the result'),
        );
    }
    this.#lowestTerm = Number.MAX_SAFE_INTEGER;
    this.putBack(again);
  }

  reject(pending: Pending, error: RequestError): void {
    if (!this.#pending.has(pending.sequence)) return;
    const isUncertain = this.#uncertain.has(pending.sequence) && error.code !== 'outcome_unknown';
    this.#forget(pending);
    pending.reject(isUncertain ? outcomeUnknown(error.message) : error);
  }

  /**
   * Gives up a write that the leader of `term` refuses for good. A late refusal says nothing of what a later leader was
   * given.
   */
  abandon(sequence: number, term: number, error: RequestError): void {
    const pending = this.#pending.get(sequence);
    if (pending?.term === term) this.reject(pending, error);
  }

  /** @param noLeader makes the error for a write that was never handed to a leader: it certainly did not happen */
  expire(nowMs: number, noLeader: () => RequestError): void {
    for (const pending of this.#pending.values()) {
      const { term, sinceMs, timeoutMs, deadlineMs } = pending;
      // A leader may have many writes to commit before this one. But a write can also be lost on its way to the leader, and
      // then waits in vain however many others are applied.
      const latestMs = term === 0 ? Number.POSITIVE_INFINITY : sinceMs + timeoutMs;
      const lastNewsMs = Math.max(sinceMs, Math.min(this.lastAppliedMs, latestMs));
      if (nowMs < Math.min(deadlineMs, lastNewsMs + timeoutMs)) continue;
      this.reject(pending, term === 0 ? noLeader() : outcomeUnknown('a quorum did not acknowledge it in time'));
    }
    this.#dropAnswered();
  }

  rejectAll(error: (pending: Pending) => RequestError): void {
    for (const pending of [...this.#pending.values()]) this.reject(pending, error(pending));
  }

  #hold(pending: Pending): void {
    if (this.#pending.size >= this.#maxCount || this.#bytes + pending.data.length > this.#maxBytes) {
      throw new RequestError(
        'overloaded',
        `${this.#pending.size} writes (${this.#bytes} bytes) are already pending: retry later`,
      );
    }
    this.#bytes += pending.data.length;
    this.#pending.set(pending.sequence, pending);
  }

  /**
   * Removes writes that have their answer from those that wait for a leader: without one, nobody else empties the
   * queue.
   */
  #dropAnswered(): void {
    if (this.#waiting.every(({ sequence }) => this.#pending.has(sequence))) return;
    this.#waiting = this.#waiting.filter(({ sequence }) => this.#pending.has(sequence));
    this.#waitingBytes = this.#waiting.reduce((bytes, { data }) => bytes + data.length, 0);
  }

  #forget(pending: Pending): void {
    this.#pending.delete(pending.sequence);
    this.#uncertain.delete(pending.sequence);
    this.#bytes -= pending.data.length;
    this.#settle(pending);
  }

  /** Notes that it is known what became of a write that was handed over. */
  #settle({ sequence, data }: Pending): void {
    if (this.#maybeLost.delete(sequence)) this.#maybeLostBytes -= data.length;
  }
}

function changeLost(): RequestError {
  return new RequestError(
    'no_leader',
    'the leader changed before the membership change was committed, so it had no effect: retry it',
  );
}

export function outcomeUnknown(why: string): RequestError {
  return new RequestError(
    'outcome_unknown',
    `the write may or may not have been applied: ${why}. Retry with an Idempotency-Key, or read the key first`,
  );
}
