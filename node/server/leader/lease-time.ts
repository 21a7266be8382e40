/**
 * The time by which leases count down. It passes only while their holders can renew them, which requires a leader that
 * runs, reaches a quorum and accepts clients.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { hasQuorum, type Quorum } from '../../raft/quorum.ts';
import type { MemberId } from '../../raft/types.ts';
import type { MemberOptions } from '../api/options.ts';

/** Allows for the interval between ticks, and for late timers. */
const TICK_MARGIN_MS = 100;

export class LeaseTime {
  readonly #clock: Pick<Clock, 'nowMs'>;
  /**
   * The most that one gap between two contacts with a quorum counts. A healthy leader's gaps are shorter, so they count
   * in full. A longer gap still counts this much, so that a leader that stalls repeatedly expires dead leases.
   */
  readonly #maxGapMs: number;
  /** The last contact with a quorum, on the machine's clock and in lease time. */
  #contact: { readonly clockMs: number; readonly leaseMs: number };
  #frozenAtMs: number | null = null;

  constructor(clock: Pick<Clock, 'nowMs'>, { electionTimeoutMs, heartbeatIntervalMs }: MemberOptions['timing']) {
    this.#clock = clock;
    this.#maxGapMs = Math.max(electionTimeoutMs / 2, heartbeatIntervalMs + TICK_MARGIN_MS);
    this.#contact = { clockMs: clock.nowMs(), leaseMs: clock.nowMs() };
  }

  nowMs(): number {
    return this.#frozenAtMs ?? this.#leaseMsAt(this.#clock.nowMs());
  }

  /**
   * Call regularly on the leader. Ends the current gap if a quorum has made contact during it.
   * @param silenceMs the time since a voter's last message: 0 for this member, and null if there was none
   */
  tick(quorum: Quorum, silenceMs: (voter: MemberId) => number | null): void {
    const clockMs = this.#clock.nowMs();
    const gapMs = clockMs - this.#contact.clockMs;
    if (hasQuorum(quorum, (voter) => (silenceMs(voter) ?? Number.POSITIVE_INFINITY) <= gapMs))
      this.#contact = { clockMs, leaseMs: this.#leaseMsAt(clockMs) };
  }

  /**
   * Stops the time for good, in this term and in later ones. Call when clients can no longer reach this member: a
   * holder may have no other one. Renewals that other members forward still restore the full TTL.
   */
  freeze(): void {
    this.#frozenAtMs = this.nowMs();
  }

  #leaseMsAt(clockMs: number): number {
    return this.#contact.leaseMs + Math.min(clockMs - this.#contact.clockMs, this.#maxGapMs);
  }
}
