/** Linearizable reads: they ask the leader for a read index together, and are ready when that index is applied here. */
import type { RaftCore } from '../../raft/types.ts';
import type { Clock } from '../clock.ts';
import { type ClosedReason, closed } from '../closed-errors.ts';
import type { KnownLeader } from '../leader/known-leader.ts';
import { RequestError } from '../request-error.ts';
import type { RequestOptions } from '../types.ts';
import { PendingReads } from './pending-reads.ts';

export type ReadPathDependencies = {
  readonly raft: RaftCore;
  readonly leader: KnownLeader;
  readonly clock: Clock;
  readonly retryAfterMs: number;
  /** Index of the last entry that is applied at the start. */
  readonly appliedIndex: number;
  /** Whether the engine holds up what is committed. */
  readonly isStateStalled: () => boolean;
  readonly schedule: () => void;
};

export class ReadPath {
  readonly #with: ReadPathDependencies;
  readonly #pending: PendingReads;
  /**
   * Everything through this index is applied, and the configurations among it are in use. The store may be ahead, while
   * a configuration is made durable.
   */
  #appliedIndex: number;
  #closed: ClosedReason | null = null;

  constructor(dependencies: ReadPathDependencies) {
    this.#with = dependencies;
    this.#pending = new PendingReads(dependencies.retryAfterMs);
    this.#appliedIndex = dependencies.appliedIndex;
  }

  /**
   * Resolves once this member has applied all that was committed when the call was made.
   * @throws RequestError
   */
  async barrier({ timeoutMs, mayForward }: RequestOptions): Promise<void> {
    if (this.#closed !== null) throw closed(this.#closed);
    const waiting = this.#pending.wait(this.#with.clock.nowMs() + timeoutMs, mayForward ?? true);
    this.#with.schedule();
    return waiting;
  }

  /** Asks the core for all reads that have arrived since the last time. */
  ask(): void {
    const { raft, leader, clock } = this.#with;
    if (!this.#pending.hasArrived || !leader.isKnown) return;
    if (!leader.isSelf) this.#pending.rejectUnforwardable(() => leader.notLeader());
    const requestId = this.#pending.startRound(clock.nowMs());
    if (requestId !== 0) raft.readIndex(requestId);
  }

  /** The core names the index at which these reads see all that was committed when they were asked for. */
  confirmed(requestId: number, index: number): void {
    this.#pending.confirmed(requestId, index, this.#appliedIndex);
  }

  /** The core has lost the question for this round, so it is asked anew. */
  dropped(requestId: number): void {
    this.#pending.dropped(requestId);
  }

  answerThrough(index: number): void {
    this.#appliedIndex = index;
    this.#pending.answerThrough(index);
  }

  expire(nowMs: number): void {
    const { leader, isStateStalled } = this.#with;
    this.#pending.expire(
      nowMs,
      () => leader.noLeader(),
      () => notApplied(isStateStalled()),
    );
  }

  /** Refuses all reads that wait, which would wait in vain, and all that come later. */
  close(reason: ClosedReason): void {
    this.#closed = reason;
    this.#pending.rejectAll(() => closed(reason));
  }
}

function notApplied(isStalled: boolean): RequestError {
  const why = isStalled ? 'RocksDB has stalled writes' : 'it is lagging';
  return new RequestError(
    'not_ready',
    `this member did not apply the entries that the read requires in time, because ${why}: use another member`,
  );
}
