/**
 * Slows down floods of writes while a voter cannot keep up. Raft commits at the pace of the fastest majority, so a busy
 * follower would otherwise fall behind until its clients time out and it needs a snapshot.
 *
 * The lagging voter reports to all members, which then delay the end of each turn in their write queues (write-admission/).
 * That limits throughput, but adds no latency unless a queue is full.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Log } from '../../../platform/runtime/log.ts';
import { RateLimitedLog } from '../../../platform/runtime/rate-limited-log.ts';
import type { MemberId } from '../../raft/types.ts';

type LagBackpressureDependencies = {
  readonly clock: Clock;
  readonly log: Log;
  /** Sends a report to the other members. It may be lost. */
  readonly report: (deadlineMs: number) => void;
};

type Progress = {
  readonly isVoter: boolean;
  /** The age of the oldest linearizable read that waits for this member to apply entries. */
  readonly readWaitMs: number;
  readonly diskLatencyMs: number;
  readonly lastAppliedMs: number;
};

/**
 * On a member that keeps up, an entry waits for the log write in progress and for its own, and for two more if the
 * leader's window of appends is full. Throttling would not shorten that wait. Only a growing backlog makes it longer.
 */
const WRITES_PER_ENTRY = 4;
const MAX_BACKLOG_MS = 500;
/** A member that applies nothing has a hung disk or receives a snapshot. Fewer writes would not help it. */
const MAX_STANDSTILL_MS = 5000;
const REPORT_INTERVAL_MS = 250;
const REPORT_LIFETIME_MS = 1000;
/** A fixed delay leaves a minimum throughput, however slow the voter is. */
const TURN_DELAY_MS = 500;

export class LagBackpressure {
  readonly #deps: LagBackpressureDependencies;
  readonly #warnings: RateLimitedLog;
  #isLagging = false;
  #nextReportMs = Number.NEGATIVE_INFINITY;
  #throttledUntilMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: LagBackpressureDependencies) {
    this.#deps = dependencies;
    this.#warnings = new RateLimitedLog(
      (line) => dependencies.log('warn', 'writes_throttled', line),
      dependencies.clock,
    );
  }

  /** Whether this member is behind, but can catch up. */
  get isLagging(): boolean {
    return this.#isLagging;
  }

  tick(nowMs: number, { isVoter, readWaitMs, diskLatencyMs, lastAppliedMs }: Progress): void {
    const backlogMs = readWaitMs - WRITES_PER_ENTRY * diskLatencyMs;
    // A learner may be in another region, and must not limit the cluster.
    this.#isLagging = isVoter && backlogMs > MAX_BACKLOG_MS && nowMs - lastAppliedMs < MAX_STANDSTILL_MS;
    if (!this.#isLagging || nowMs < this.#nextReportMs) return;
    this.#nextReportMs = nowMs + REPORT_INTERVAL_MS;
    this.#deps.report(this.#nextReportMs);
  }

  reported(from: MemberId): void {
    this.#throttledUntilMs = this.#deps.clock.nowMs() + REPORT_LIFETIME_MS;
    this.#warnings.log(String(from), () => ({ lagging_member: from }));
  }

  /** Returns a promise if the turn of a finished write must last longer. */
  readonly delayTurn = (): Promise<void> | undefined => {
    const { clock } = this.#deps;
    if (clock.nowMs() >= this.#throttledUntilMs) return undefined;
    return new Promise((resolve) => void clock.after(TURN_DELAY_MS, resolve));
  };
}
