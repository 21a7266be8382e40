/**
 * Tracks the leader that this member knows, which may be itself: its ID, how long it has been missing, and how to call
 * it.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { type MemberId, NO_MEMBER, type RaftCore } from '../../raft/types.ts';
import type { RequestOptions } from '../api/types.ts';
import type { Calls } from './calls.ts';
import type { CallBody, CallName, CallResult } from './member-calls.ts';
import type { Peers } from './peers.ts';

/**
 * The leader counts as lost after this many election timeouts, so that requests are not rejected during a single
 * election.
 */
export const LOST_AFTER_ELECTION_TIMEOUTS = 3;

export type KnownLeaderDependencies = {
  readonly self: MemberId;
  readonly raft: RaftCore;
  readonly peers: Peers;
  readonly calls: Calls;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
};

export class KnownLeader {
  readonly #deps: KnownLeaderDependencies;
  #lastKnownMs: number;

  constructor(dependencies: KnownLeaderDependencies) {
    this.#deps = dependencies;
    this.#lastKnownMs = dependencies.clock.nowMs();
  }

  /** `NO_MEMBER` while no leader is known. */
  get id(): MemberId {
    return this.#deps.raft.leader;
  }

  /** The newest term that this member knows of. */
  get term(): number {
    return this.#deps.raft.term;
  }

  get isKnown(): boolean {
    return this.id !== NO_MEMBER;
  }

  get isSelf(): boolean {
    return this.#deps.raft.role === 'Leader';
  }

  /** How long no leader has been known, or 0 if there is one. */
  get missingMs(): number {
    return this.isKnown ? 0 : this.#deps.clock.nowMs() - this.#lastKnownMs;
  }

  /**
   * Whether the leader has been missing for so long that this member is presumed partitioned and its data may be stale.
   */
  get isLost(): boolean {
    return this.missingMs >= LOST_AFTER_ELECTION_TIMEOUTS * this.#deps.electionTimeoutMs;
  }

  /** Records when a leader was last known. Call on every tick and role change. */
  notice(): void {
    if (this.isKnown) this.#lastKnownMs = this.#deps.clock.nowMs();
  }

  /** The error for a request that requires the leader but reached another member. */
  notLeader(): RequestError {
    if (!this.isKnown) return this.noLeader();
    const leader = this.id;
    const url = this.#deps.peers.clientUrlOf(leader);
    const detail = url === undefined ? { leader } : { leader, leader_url: url };
    return new RequestError('not_leader', `member ${leader} leads${url === undefined ? '' : ` at ${url}`}`, detail);
  }

  noLeader(): RequestError {
    return new RequestError(
      'no_leader',
      'no leader is known: a quorum of members is unreachable, or an election is in progress',
    );
  }

  /** Calls the leader, which may be this member. */
  async ask<N extends CallName>(name: N, body: CallBody<N>, options: RequestOptions): Promise<CallResult<N>> {
    const { self, calls, clock } = this.#deps;
    if (!this.isKnown) throw this.noLeader();
    if (this.id === self) return calls.respond(self, name, body);
    if (options.mayForward === false) throw this.notLeader();
    return calls.ask(this.id, name, body, clock.nowMs() + options.timeoutMs);
  }
}
