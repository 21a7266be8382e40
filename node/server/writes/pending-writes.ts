/**
 * Tracks the writes that wait for their outcome on the member that accepted them.
 *
 * A write is either queued on this member or handed to the leader of exactly one term. In the log, all entries of a
 * term precede those of later terms. So if the write is still pending when an entry of a later term is applied, it was
 * never committed. It can then be handed to the new leader without the risk of being applied twice.
 *
 * A queued write has not reached a leader, so it can fail safely at any time. It may wait until its caller's deadline
 * while other writes make progress.
 */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { TurnoverMap } from '../../../platform/runtime/turnover-map.ts';
import { LimitError } from '../../admission/limit-error.ts';
import type { UnreadResponse, WaitingClients } from '../../store/apply/index.ts';
import type { Proposal, Result, StoreErrorCode } from '../../store/types.ts';
import type { WriteOptions } from '../api/types.ts';
import { LeaderLost, outcomeUnknown } from './write-errors.ts';

export type Pending = {
  readonly sequence: number;
  /** The encoded proposal, into which the leader writes its time. */
  data: Buffer;
  /** The caller's deadline. */
  readonly deadlineMs: number;
  /**
   * How long the write may wait without progress. Any applied write counts as progress. Once the write is handed to a
   * leader, it waits at most twice this long. The default is `--request-timeout` (node/config/settings.ts).
   */
  readonly timeoutMs: number;
  /** When the write arrived, or when it was handed to a leader. */
  sinceMs: number;
  /** Whether the caller is still waiting. */
  readonly isWanted: () => boolean;
  /** Whether the write has an idempotency key, so that it can be resubmitted even if its outcome is unknown. */
  readonly isIdempotent: boolean;
  readonly recipient?: Pick<WriteOptions, 'request' | 'encode' | 'onResultDeferred'>;
  readonly mayForward: boolean;
  /** A membership change is never resubmitted, because the leader's safety checks are valid only for its own term. */
  readonly isConfiguration: boolean;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: RequestError) => void;
  /** The term of the leader that the write was handed to, or 0 while it waits for a leader. */
  term: number;
};

/**
 * Rejections that the store does not record under the idempotency key. If a write was submitted twice, one copy can be
 * rejected and the other applied, for example after an alarm is disarmed. The outcome is then unknown.
 */
const UNSTORED_REJECTIONS: ReadonlySet<StoreErrorCode> = new Set([
  'auth_outdated',
  'corrupt',
  'follower',
  'replaced',
  'no_space',
]);

export class PendingWrites implements WaitingClients {
  readonly origin: number;
  readonly #maxCount: number;
  readonly #maxBytes: number;
  #lastSequence = 0;
  #bytes = 0;
  readonly #pending = new TurnoverMap<Pending>();
  #waiting: Pending[] = [];
  #waitingBytes = 0;
  /** Resubmitted writes that an earlier leader may have committed. A refusal does not prove that they had no effect. */
  readonly #uncertain = new Set<number>();
  /** Writes that may never have reached the leader. They stay pending until a later term begins or they time out. */
  readonly #maybeLost = new Set<number>();
  #maybeLostBytes = 0;
  /**
   * The lowest term of any pending write that was handed to a leader. `Number.MAX_SAFE_INTEGER` if there is no such
   * write.
   */
  #lowestTerm = Number.MAX_SAFE_INTEGER;
  /** When a write from any member was last applied, which counts as progress for the queued writes. */
  lastAppliedMs: number = Number.NEGATIVE_INFINITY;
  /** The number of pending writes that have been rejected. */
  failedCount = 0;

  /** @param origin a random number for this process, so that entries from before a restart match no request */
  constructor(origin: number, maxCount: number, maxBytes: number) {
    this.origin = origin;
    this.#maxCount = maxCount;
    this.#maxBytes = maxBytes;
  }

  /** The size of the writes that wait for a leader to accept them. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** The size of the unresolved writes that were handed to a leader, excluding those that may be lost. */
  get handedOverBytes(): number {
    return this.#bytes - this.#waitingBytes - this.#maybeLostBytes;
  }

  get count(): number {
    return this.#pending.size;
  }

  nextSequence(): number {
    return ++this.#lastSequence;
  }

  /** @throws RequestError `overloaded` if the write would exceed the limits */
  add(pending: Pending): void {
    this.#hold(pending);
    this.#waiting.push(pending);
    this.#waitingBytes += pending.data.length;
  }

  /** Adds a write that the leader has already accepted in this term. */
  addHandedOver(pending: Pending, term: number): void {
    this.#hold(pending);
    this.markHandedOver([pending], term, pending.sinceMs);
  }

  /**
   * Takes queued writes, oldest first, until they reach `availableBytes`. The last write may exceed the limit. The
   * caller must hand them to the leader or put them back.
   * @param gone a function that creates the error for a write whose client is no longer waiting; that write is dropped
   */
  takeWaiting(availableBytes: number, gone: () => RequestError): Pending[] {
    const taken: Pending[] = [];
    let bytes = 0;
    let count = 0;
    while (count < this.#waiting.length && bytes < availableBytes) {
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
      // Copy the data, because the next leader writes its timestamp into the buffer while a slow disk or peer may still
      // be reading it for the previous attempt.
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

  /** Records that all writes handed over so far may have been lost in transit to the leader. */
  handedOverMayBeLost(): void {
    for (const { sequence, term, data } of this.#pending.values()) {
      if (term === 0 || this.#maybeLost.has(sequence)) continue;
      this.#maybeLost.add(sequence);
      this.#maybeLostBytes += data.length;
    }
  }

  /** Requeues the writes that the leader of `term` refused. */
  refused(sequences: readonly number[], term: number): void {
    const again: Pending[] = [];
    for (const sequence of sequences) {
      const pending = this.#pending.get(sequence);
      if (pending !== undefined && pending.term === term) again.push(pending);
    }
    this.putBack(again);
  }

  isWaitingFor({ origin, sequence }: Proposal): boolean {
    return origin === this.origin && this.#pending.has(sequence);
  }

  respond({ sequence }: Proposal, response: UnreadResponse): void {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) return response.discard();
    this.#forget(pending);
    pending.recipient?.onResultDeferred?.();
    // Any other error would tell the client that it can safely repeat the write.
    response.read(pending.recipient ?? {}).then(pending.resolve, (error: Error) => {
      const message = `the write was applied, but reading its result failed: ${error.message}`;
      const code = 'outcome_unknown';
      pending.reject(
        error instanceof LimitError ? new LimitError(code, message, error.limit) : new RequestError(code, message),
      );
    });
  }

  complete(proposal: Proposal, result: Result): void {
    if (proposal.origin !== this.origin) return;
    const pending = this.#pending.get(proposal.sequence);
    if (pending === undefined) return;
    if (result.kind === 'Failed' && UNSTORED_REJECTIONS.has(result.code) && this.#uncertain.has(pending.sequence)) {
      this.reject(pending, outcomeUnknown(result.message));
      return;
    }
    this.#forget(pending);
    pending.resolve(result);
  }

  /** Records that an entry of this term was applied. See the comment at the top of the file. */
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

  /**
   * Records that a snapshot was installed. The skipped entries may include pending writes, whose outcome is now
   * unknown.
   */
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
    this.failedCount += 1;
    pending.reject(isUncertain ? outcomeUnknown(error.message) : error);
  }

  /**
   * Fails a write that the leader of `term` refused permanently. A late refusal is ignored if the write went to a later
   * leader.
   */
  abandon(sequence: number, term: number, error: RequestError): void {
    const pending = this.#pending.get(sequence);
    if (pending?.term === term) this.reject(pending, error);
  }

  /**
   * @param noLeader a function that creates the error for a write that was never handed to a leader and certainly had
   * no effect
   * @param isLeading whether the leader of a term still leads, as far as this member knows
   */
  expire(nowMs: number, noLeader: () => RequestError, isLeading: (term: number) => boolean): void {
    for (const pending of this.#pending.values()) {
      const { term, sinceMs, timeoutMs, deadlineMs } = pending;
      // Progress extends the timeout, because the leader may have many earlier writes to commit. For a write that was
      // handed to a leader, the extension is bounded, because the write may have been lost in transit.
      const latestMs = term === 0 ? Number.POSITIVE_INFINITY : sinceMs + timeoutMs;
      const lastNewsMs = Math.max(sinceMs, Math.min(this.lastAppliedMs, latestMs));
      if (nowMs < Math.min(deadlineMs, lastNewsMs + timeoutMs)) continue;
      if (term === 0) this.reject(pending, noLeader());
      else if (isLeading(term)) this.reject(pending, outcomeUnknown('it was not committed and applied in time'));
      else this.reject(pending, new LeaderLost());
    }
    this.#dropCompleted();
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

  /** Removes completed writes from the queue. Without a leader, nothing else would remove them. */
  #dropCompleted(): void {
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

  /** Records that the outcome of a handed-over write is known. */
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
