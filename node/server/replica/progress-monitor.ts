/**
 * Decides whether this member still takes part in the cluster's progress. A member that applies nothing while its leader
 * has applied further is out of service, whatever the cause. So is a member that has no leader to compare itself with.
 */
import type { Clock } from '../../../platform/runtime/clock.ts';
import { type KnownLeader, LOST_AFTER_ELECTION_TIMEOUTS } from '../peers/known-leader.ts';
import type { Peers } from '../peers/peers.ts';

/** Why a running member cannot serve current data. health/policy.ts describes each fault. */
export type Outage = 'NoLeader' | 'LeaderUnreachable' | 'NoProgress' | 'StorageStalled';

export type ProgressMonitorDependencies = {
  readonly leader: KnownLeader;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  readonly isStorageStalled: () => boolean;
  readonly isApplying: () => boolean;
  readonly appliedIndex: () => number;
};

/**
 * The evidence against this member since it last applied an entry, or found that the leader is not ahead. It counts the
 * leader's responses instead of time. They queue behind the entries in transit, so neither a large entry on a narrow
 * link nor a paused process adds to it.
 */
type Standstill = {
  readonly appliedIndex: number;
  /** The comparisons that found the leader ahead, by what this member was doing. */
  readonly timesBehind: { waiting: number; applying: number };
  hasLostLeader: boolean;
};

/** The comparisons are an election timeout apart. One entry may be much slower here than on the leader, but may not hang. */
const MAX_TIMES_BEHIND = { waiting: 5, applying: 60 };
const IDLE_COMPARISON_INTERVAL_MS = 3000;
/** A snapshot transfer can fill the link's buffers, and delay every response. */
const RESPONSE_ELECTION_TIMEOUTS = 5;

export class ProgressMonitor {
  readonly #deps: ProgressMonitorDependencies;
  /** Null while this member has a leader that it can send to. */
  #withoutLeaderSinceMs: number | null;
  #standstill = beginStandstill(0);
  #nextComparisonMs = 0;
  #isComparing = false;

  constructor(dependencies: ProgressMonitorDependencies) {
    this.#deps = dependencies;
    this.#withoutLeaderSinceMs = dependencies.clock.nowMs();
  }

  /** Null while this member makes progress, or has been interrupted only briefly. */
  get outage(): Outage | null {
    const { leader, isStorageStalled } = this.#deps;
    if (this.#isCutOff) return leader.isKnown ? 'LeaderUnreachable' : 'NoLeader';
    if (!this.#isLeftBehind) return null;
    return isStorageStalled() ? 'StorageStalled' : 'NoProgress';
  }

  /**
   * Whether this member has a leader, but does not follow it. After a partition, the member must first show that it
   * does. Otherwise it would attract new clients during the first seconds of a snapshot transfer.
   */
  get lacksProgress(): boolean {
    return !this.#isCutOff && (this.#isLeftBehind || (this.#standstill.hasLostLeader && !this.#hasAdvanced));
  }

  get withoutLeaderMs(): number {
    return this.#withoutLeaderSinceMs === null ? 0 : this.#deps.clock.nowMs() - this.#withoutLeaderSinceMs;
  }

  /** The response to another member's comparison. */
  report(): number | null {
    return this.#deps.isStorageStalled() ? null : this.#deps.appliedIndex();
  }

  tick(nowMs: number): void {
    this.checkLeader();
    if (this.#hasAdvanced) this.#discardEvidence(nowMs + this.#deps.electionTimeoutMs);
    if (this.#isCutOff) {
      this.#standstill.hasLostLeader = true;
      this.#nextComparisonMs = nowMs;
    } else if (nowMs >= this.#nextComparisonMs && this.#withoutLeaderSinceMs === null && !this.#isComparing) {
      void this.#compareWithLeader(nowMs);
    }
  }

  /** Call on every role change and new connection. */
  checkLeader(): void {
    const { leader, peers, clock } = this.#deps;
    // The transport closes an outgoing stream when the peer stops responding on it.
    if (leader.isSelf || (leader.isKnown && peers.isConnected(leader.id))) this.#withoutLeaderSinceMs = null;
    else this.#withoutLeaderSinceMs ??= clock.nowMs();
  }

  get #isCutOff(): boolean {
    const { leader, electionTimeoutMs } = this.#deps;
    return leader.isLost || this.withoutLeaderMs >= LOST_AFTER_ELECTION_TIMEOUTS * electionTimeoutMs;
  }

  get #hasAdvanced(): boolean {
    return this.#deps.appliedIndex() > this.#standstill.appliedIndex;
  }

  get #isLeftBehind(): boolean {
    const { waiting, applying } = this.#standstill.timesBehind;
    return (waiting > MAX_TIMES_BEHIND.waiting || applying > MAX_TIMES_BEHIND.applying) && !this.#hasAdvanced;
  }

  /**
   * Raft's messages cannot show whether the others advance. The leader caps the commit index in its heartbeats at what
   * the follower has acknowledged.
   */
  async #compareWithLeader(nowMs: number): Promise<void> {
    const { electionTimeoutMs, isApplying, isStorageStalled } = this.#deps;
    const standstill = this.#standstill;
    this.#nextComparisonMs = nowMs + electionTimeoutMs;
    this.#isComparing = true;
    const position = await this.#locateLeader(standstill.appliedIndex);
    this.#isComparing = false;
    if (position === 'NotAhead') this.#discardEvidence(nowMs + IDLE_COMPARISON_INTERVAL_MS);
    if (position === 'Ahead') standstill.timesBehind[isApplying() && !isStorageStalled() ? 'applying' : 'waiting'] += 1;
  }

  /** A stalled leader adds no evidence, because clients would gain nothing by moving. It also refutes none. */
  async #locateLeader(appliedIndex: number): Promise<'Ahead' | 'NotAhead' | 'Unknown'> {
    const { leader, electionTimeoutMs } = this.#deps;
    const timeoutMs = RESPONSE_ELECTION_TIMEOUTS * electionTimeoutMs;
    try {
      const leaderIndex = await leader.ask('appliedIndex', null, { timeoutMs });
      if (leaderIndex === null) return 'Unknown';
      return leaderIndex > appliedIndex ? 'Ahead' : 'NotAhead';
    } catch {
      return 'Unknown';
    }
  }

  #discardEvidence(earliestComparisonMs: number): void {
    this.#standstill = beginStandstill(this.#deps.appliedIndex());
    this.#nextComparisonMs = Math.max(this.#nextComparisonMs, earliestComparisonMs);
  }
}

function beginStandstill(appliedIndex: number): Standstill {
  return { appliedIndex, timesBehind: { waiting: 0, applying: 0 }, hasLostLeader: false };
}
