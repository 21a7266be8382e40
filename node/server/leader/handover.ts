/**
 * Transfers leadership away from a leader that is marked corrupt or is the bottleneck (handover-policy.ts). Every member
 * measures itself, but only a slow leader asks the others, so a healthy cluster sends no messages for this.
 */
import { type MemberId, NO_MEMBER, type RaftCore } from '../../raft/types.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { LogWriter } from '../disk/log-writer.ts';
import type { SpaceGuard } from '../disk/space-guard.ts';
import type { HandoverReason, Observer } from '../observer.ts';
import type { MemberOptions } from '../options.ts';
import type { Calls } from '../peers/calls.ts';
import type { HealthReport } from '../peers/member-calls.ts';
import type { Peers } from '../peers/peers.ts';
import type { AppliedState } from '../state/applied-state.ts';
import { DelayMeter } from './delay-meter.ts';
import {
  addEvidence,
  chooseSuccessor,
  countCooldownRounds,
  type Delays,
  diagnose,
  type Evidence,
  estimateVoterDelayMs,
  findCandidates,
  type Slowness,
} from './handover-policy.ts';
import type { Leadership } from './leadership.ts';
import { mostUpToDateVoter } from './transfer-target.ts';

type HandoverDependencies = {
  readonly raft: RaftCore;
  readonly state: AppliedState;
  readonly log: LogWriter;
  readonly space: SpaceGuard;
  readonly peers: Peers;
  readonly calls: Calls;
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly options: MemberOptions;
};

/** The state of one term in which this member leads. */
type Tenure = {
  readonly term: number;
  readonly firstRound: number;
  /** The first round after the cooldown. */
  resumeRound: number;
  nextCorruptRound: number;
  commitIndex: number;
  history: readonly Evidence[];
};

/** A round lasts one election timeout, up to this limit. */
const MAX_ROUND_MS = 1000;
/** How long a leader remembers earlier handovers while it is healthy, and avoids its predecessor. */
const MEMORY_ROUNDS = 600;
/** A member that becomes the leader this soon after a slow leader's call has taken over from it. */
const TAKEOVER_ROUNDS = 5;
/** A failing transfer blocks proposals for an election timeout, and the alarm can only be cleared by a proposal. */
const CORRUPT_RETRY_ELECTION_TIMEOUTS = 10;

export class Handover {
  readonly #deps: HandoverDependencies;
  readonly #roundMs: number;
  readonly #meter: DelayMeter;
  #round = 0;
  #delays: Delays | null = null;
  #tenure: Tenure | null = null;
  #predecessor: MemberId = NO_MEMBER;
  #lastCall = { round: Number.NEGATIVE_INFINITY, attempts: 0 };
  /** The cluster's recent handovers. Each slow leader passes the count on, so that leadership cannot circle quickly. */
  #attempts = 0;
  #lastSlowRound = 0;
  #isStopped = false;

  constructor(dependencies: HandoverDependencies) {
    const { tickMs, electionTimeoutMs } = dependencies.options.timing;
    this.#deps = dependencies;
    this.#roundMs = Math.min(MAX_ROUND_MS, electionTimeoutMs);
    this.#meter = new DelayMeter(dependencies.clock, tickMs, this.#roundMs);
  }

  tick(): void {
    const { raft, log, leadership } = this.#deps;
    if (raft.role !== 'Leader' && raft.leader !== NO_MEMBER) this.#predecessor = raft.leader;
    if (raft.role === 'Leader' && this.#tenure?.term !== raft.term) this.#beginTenure();
    const delays = this.#meter.tick(log.writeTotals);
    if (delays === null) return;
    this.#delays = delays;
    this.#round += 1;
    if (this.#round - this.#lastSlowRound > MEMORY_ROUNDS) this.#attempts = 0;
    if (leadership.duties !== null && this.#tenure !== null) this.#review(this.#tenure, delays);
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Responds to a slow leader. Returns null if the leader must not count on this member. */
  reportHealth(attempts: number): HealthReport | null {
    const { state, log, space, peers, options } = this.#deps;
    this.#lastCall = { round: this.#round, attempts };
    const delayMs = this.#delays === null ? null : estimateVoterDelayMs(this.#delays);
    const isStalled = state.isStalled || log.stall.stalledMs !== null;
    const isStopping = this.#isStopped || options.isDraining?.();
    if (delayMs === null || isStalled || isStopping || space.isLow || space.isDirectoryDeleted) return null;
    const connected = peers
      .states()
      .flatMap(({ id, isConnected, leastRoundTripMs: roundTripMs }) =>
        isConnected && roundTripMs !== null ? [{ id, roundTripMs }] : [],
      );
    return { delayMs, appliedIndex: state.appliedIndex, peers: connected };
  }

  #beginTenure(): void {
    const round = this.#round;
    if (round - this.#lastCall.round <= TAKEOVER_ROUNDS) {
      this.#attempts = this.#lastCall.attempts + 1;
      this.#lastSlowRound = round;
    }
    const { term, commit: commitIndex } = this.#deps.raft.status();
    const resumeRound = round + countCooldownRounds(this.#attempts);
    this.#tenure = { term, firstRound: round, resumeRound, nextCorruptRound: round, commitIndex, history: [] };
  }

  #review(tenure: Tenure, delays: Delays): void {
    const { raft, state, options } = this.#deps;
    const round = this.#round;
    const { commitIndex } = tenure;
    tenure.commitIndex = raft.status().commit;
    if (!this.#mayTransfer(tenure)) return;
    if (state.servingStore().corrupt.length > 0) {
      tenure.history = [];
      return this.#leaveIfMarked(tenure, commitIndex);
    }
    const diagnosis = diagnose(delays, this.#roundMs);
    if (diagnosis === 'Idle' || options.slowLeaderHandover === 'off') return;
    if (diagnosis === 'Healthy') {
      tenure.history = addEvidence(tenure.history, { round, candidates: [] });
      return;
    }
    this.#lastSlowRound = round;
    if (round >= tenure.resumeRound) void this.#leaveIfBottleneck(tenure, diagnosis, commitIndex);
  }

  /** A marked leader sends no snapshots, so no member could catch up or be replaced under it. */
  #leaveIfMarked(tenure: Tenure, commitIndex: number): void {
    const { raft, state, options } = this.#deps;
    const { corrupt } = state.servingStore();
    const status = raft.status();
    if (!corrupt.includes(status.id) || this.#round < tenure.nextCorruptRound) return;
    const peers = status.peers.filter(({ id, match }) => match >= commitIndex && !corrupt.includes(id));
    const to = mostUpToDateVoter({ ...status, peers });
    if (to === NO_MEMBER) return;
    const retryMs = CORRUPT_RETRY_ELECTION_TIMEOUTS * options.timing.electionTimeoutMs;
    tenure.nextCorruptRound = this.#round + retryMs / this.#roundMs;
    void this.#transfer(to, 'Corrupt', () => this.#mayTransfer(tenure));
  }

  async #leaveIfBottleneck(tenure: Tenure, { reason, delayMs }: Slowness, commitIndex: number): Promise<void> {
    const { raft, state } = this.#deps;
    const round = this.#round;
    const { id: self, configuration } = raft.status();
    const reports = await this.#askVoters(configuration.voters.filter((id) => id !== self));
    const isWanted = (): boolean => this.#mayTransfer(tenure) && state.servingStore().corrupt.length === 0;
    if (!isWanted() || round < tenure.resumeRound) return;
    const candidates = findCandidates({ delayMs, commitIndex, voterCount: configuration.voters.length }, reports);
    tenure.history = addEvidence(tenure.history, { round, candidates });
    // The operator and administrators move leadership off a member that they are about to restart or remove.
    const vacated = round - tenure.firstRound < MEMORY_ROUNDS ? [this.#predecessor] : [];
    const successor = chooseSuccessor(tenure.history, [...vacated, ...state.servingStore().overQuota]);
    if (successor === null) return;
    this.#attempts += 1;
    tenure.history = [];
    tenure.resumeRound = this.#round + countCooldownRounds(this.#attempts);
    await this.#transfer(successor.id, reason, isWanted, { ownMs: delayMs, expectedMs: successor.delayMs });
  }

  /** A voter that is down, is late or runs an older release gives no evidence. */
  async #askVoters(voters: readonly MemberId[]): Promise<Map<MemberId, HealthReport>> {
    const { calls, clock } = this.#deps;
    const reports = new Map<MemberId, HealthReport>();
    await Promise.allSettled(
      voters.map(async (id) => {
        const report = await calls.ask(id, 'health', { attempts: this.#attempts }, clock.nowMs() + this.#roundMs);
        if (report !== null) reports.set(id, report);
      }),
    );
    return reports;
  }

  /** Another transfer or a membership change takes precedence. */
  #mayTransfer(tenure: Tenure): boolean {
    const { role, term, transferee, configuration } = this.#deps.raft.status();
    const isLeading = !this.#isStopped && role === 'Leader' && term === tenure.term;
    return isLeading && transferee === NO_MEMBER && configuration.leaving === null;
  }

  async #transfer(
    to: MemberId,
    reason: HandoverReason,
    isWanted: () => boolean,
    delays?: { readonly ownMs: number; readonly expectedMs: number },
  ): Promise<void> {
    const { leadership, observer } = this.#deps;
    if (!(await leadership.transfer(to, isWanted))) return;
    observer.handoverStarted(reason);
    observer.log('warn', 'leader_handover_started', {
      to,
      reason,
      delay_ms: delays && Math.round(delays.ownMs),
      expected_delay_ms: delays && Math.round(delays.expectedMs),
    });
  }
}
