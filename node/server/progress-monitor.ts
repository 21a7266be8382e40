/**
 * Decides whether this member still takes part in the cluster's progress. Heartbeats do not prove that: they also reach
 * a follower that cannot respond to them, or whose storage hangs.
 */
import type { Clock } from '../runtime/clock.ts';
import { RequestError } from '../runtime/request-error.ts';
import { type KnownLeader, LOST_AFTER_ELECTION_TIMEOUTS } from './peers/known-leader.ts';
import type { Peers } from './peers/peers.ts';
import type { Outage } from './types.ts';

export type ProgressMonitorDependencies = {
  readonly leader: KnownLeader;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  readonly isStorageStalled: () => boolean;
  readonly appliedIndex: () => number;
};

export class ProgressMonitor {
  readonly #deps: ProgressMonitorDependencies;
  /** Null while this member has a leader that it can send to. */
  #withoutLeaderSinceMs: number | null;
  #nextComparisonMs = 0;
  /** How many consecutive comparisons during this storage stall found a working leader ahead of this member. */
  #timesBehind = 0;

  constructor(dependencies: ProgressMonitorDependencies) {
    this.#deps = dependencies;
    this.#withoutLeaderSinceMs = dependencies.clock.nowMs();
  }

  /** Null while this member makes progress, or has been interrupted only briefly. */
  get outage(): Exclude<Outage, 'Removed' | 'Parked'> | null {
    const { leader, electionTimeoutMs } = this.#deps;
    const isOverdue = this.withoutLeaderMs >= LOST_AFTER_ELECTION_TIMEOUTS * electionTimeoutMs;
    if (isOverdue || leader.isLost) return leader.isKnown ? 'LeaderUnreachable' : 'NoLeader';
    return this.#timesBehind > LOST_AFTER_ELECTION_TIMEOUTS ? 'StorageStalled' : null;
  }

  get withoutLeaderMs(): number {
    return this.#withoutLeaderSinceMs === null ? 0 : this.#deps.clock.nowMs() - this.#withoutLeaderSinceMs;
  }

  /** @throws RequestError during an outage */
  assertProgress(): void {
    const { outage } = this;
    if (outage === null) return;
    const seconds = Math.round(this.withoutLeaderMs / 1000);
    const why = {
      NoLeader: `has had no leader for ${seconds} s`,
      LeaderUnreachable: `has been unable to reach its leader for ${seconds} s`,
      StorageStalled: 'cannot follow its leader because its storage has stalled',
    }[outage];
    throw new RequestError('no_leader', `this member ${why}, so its data may be stale: use another member`);
  }

  /** The response to another member's comparison. */
  report(): number | null {
    return this.#deps.isStorageStalled() ? null : this.#deps.appliedIndex();
  }

  tick(nowMs: number): void {
    this.checkLeader();
    if (!this.#deps.isStorageStalled()) this.#timesBehind = 0;
    else if (nowMs >= this.#nextComparisonMs) void this.#compareWithLeader(nowMs);
  }

  /** Call on every role change and new connection. */
  checkLeader(): void {
    const { leader, peers, clock } = this.#deps;
    // The transport closes an outgoing stream when the peer stops responding on it.
    if (leader.isSelf || (leader.isKnown && peers.isConnected(leader.id))) this.#withoutLeaderSinceMs = null;
    else this.#withoutLeaderSinceMs ??= clock.nowMs();
  }

  /**
   * Raft's messages cannot show whether the others commit. The leader stops sending entries to a stalled follower, and
   * caps the commit index in its heartbeats at what that follower has acknowledged.
   */
  async #compareWithLeader(nowMs: number): Promise<void> {
    const { leader, electionTimeoutMs, appliedIndex } = this.#deps;
    this.#nextComparisonMs = nowMs + electionTimeoutMs;
    // A leader of an earlier release rejects the call, which proves nothing.
    const ofLeader = await leader.ask('appliedIndex', null, { timeoutMs: electionTimeoutMs }).catch(() => null);
    this.#timesBehind = ofLeader !== null && ofLeader > appliedIndex() ? this.#timesBehind + 1 : 0;
  }
}
