/**
 * The path of linearizable reads. They request a read index from the leader together, and proceed once this member has
 * applied it.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { RaftCore } from '../../raft/types.ts';
import type { RequestOptions } from '../api/types.ts';
import { type ClosedReason, closed } from '../errors/closed-errors.ts';
import type { KnownLeader } from '../peers/known-leader.ts';
import { PendingReads } from './pending-reads.ts';

export type ReadPathDependencies = {
  readonly raft: RaftCore;
  readonly leader: KnownLeader;
  readonly clock: Clock;
  readonly retryAfterMs: number;
  /** The applied index at startup. */
  readonly appliedIndex: number;
  /** Whether engine writes are stalled, so that committed entries cannot be applied. */
  readonly isStateStalled: () => boolean;
  readonly schedule: () => void;
};

export class ReadPath {
  readonly #deps: ReadPathDependencies;
  readonly #pending: PendingReads;
  /**
   * All entries up to this index are applied, and any membership changes among them have taken effect. The store's own
   * applied index can be higher while a membership change is being made durable.
   */
  #appliedIndex: number;
  #closed: ClosedReason | null = null;

  constructor(dependencies: ReadPathDependencies) {
    this.#deps = dependencies;
    this.#pending = new PendingReads(dependencies.retryAfterMs);
    this.#appliedIndex = dependencies.appliedIndex;
  }

  get pendingCount(): number {
    return this.#pending.count;
  }

  /**
   * Resolves once this member has applied everything that was committed at the time of the call.
   * @param applyGraceMs additional time for applying, once a quorum has confirmed the leader
   * @throws RequestError
   */
  barrier({ timeoutMs, mayForward }: RequestOptions, applyGraceMs = 0): Promise<void> {
    if (this.#closed !== null) return Promise.reject(closed(this.#closed));
    const waiting = this.#pending.wait(this.#deps.clock.nowMs() + timeoutMs, mayForward ?? true, applyGraceMs);
    this.#deps.schedule();
    return waiting;
  }

  /**
   * A barrier for keep-alives, which cannot wait for a slow entry. Resolves to false if a quorum has confirmed the
   * leader, but this member is still applying.
   * @throws RequestError
   */
  barrierUnlessSlow({ timeoutMs, mayForward }: RequestOptions): Promise<boolean> {
    if (this.#closed !== null) return Promise.reject(closed(this.#closed));
    const waiting = this.#pending.waitUnlessSlow(this.#deps.clock.nowMs() + timeoutMs, mayForward ?? true);
    this.#deps.schedule();
    return waiting;
  }

  /** Requests a read index from the core for all new reads. */
  ask(): void {
    const { raft, leader, clock } = this.#deps;
    if (!this.#pending.hasArrived || !leader.isKnown) return;
    if (!leader.isSelf) this.#pending.rejectUnforwardable(() => leader.notLeader());
    const requestId = this.#pending.startRound(clock.nowMs());
    if (requestId !== 0) raft.readIndex(requestId);
  }

  /** Called with the read index of a round, which covers everything committed when the round was requested. */
  confirmed(requestId: number, index: number): void {
    this.#pending.confirmed(requestId, index, this.#appliedIndex);
  }

  /** Called when the core has dropped a round's request, which is then retried. */
  dropped(requestId: number): void {
    this.#pending.dropped(requestId);
  }

  completeThrough(index: number): void {
    this.#appliedIndex = index;
    this.#pending.completeThrough(index);
  }

  readWaitMs(nowMs: number): number {
    return this.#pending.readWaitMs(nowMs);
  }

  expire(nowMs: number): void {
    const { raft, leader, isStateStalled } = this.#deps;
    this.#pending.expire(
      nowMs,
      () => leader.noLeader(),
      () => notApplied(isStateStalled()),
    );
    for (const requestId of this.#pending.retryOverdue(nowMs)) raft.readIndex(requestId);
  }

  /** Rejects all pending and future reads. */
  close(reason: ClosedReason): void {
    this.#closed = reason;
    this.#pending.rejectAll(() => closed(reason));
  }
}

function notApplied(isStalled: boolean): RequestError {
  const why = isStalled ? 'RocksDB has stalled writes' : 'it is lagging';
  return new RequestError(
    'not_ready',
    `this member could not catch up in time for the read, because ${why}: use another member`,
  );
}
