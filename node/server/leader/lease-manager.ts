/**
 * The leader's part in leases: it alone counts time, and what it decides goes through the log. A new keeper is made at
 * each election, from the remaining seconds that the last checkpoints left.
 */
import {
  type Expiry,
  type LeaseCheckpoint,
  LeaseClock,
  MAX_CHECKPOINTS_PER_ENTRY,
} from '../../store/leases/lease-clock.ts';
import type { Command, Lease, LeaseId, Result } from '../../store/types.ts';
import type { Clock } from '../clock.ts';
import { RequestError } from '../request-error.ts';

export class LeaseManager {
  readonly #leases = new LeaseClock();
  readonly #clock: Clock;
  readonly #propose: (command: Command) => Promise<Result>;
  /** What the entry under way is to end. The next entry waits for it, so that what others write comes between them. */
  #ending: readonly Expiry[] = [];
  /** The entry that is to tell of whole times, until it is proposed. */
  #restores: { readonly leases: LeaseCheckpoint[]; readonly applied: Promise<Result> } | null = null;

  /** @param propose rejects when the entry was not taken or its fate is unknown */
  constructor(leases: Iterable<Lease>, clock: Clock, propose: (command: Command) => Promise<Result>) {
    this.#leases.start(leases, clock.nowMs());
    this.#clock = clock;
    this.#propose = propose;
  }

  granted(lease: Lease): void {
    this.#leases.add(lease, this.#clock.nowMs());
  }

  gone(id: LeaseId): void {
    this.#leases.remove(id);
  }

  /** The entry that was to end leases is applied, or was not taken. Those that are still there are due again. */
  expirySettled(): void {
    this.#leases.retryExpiry(this.#ending, this.#clock.nowMs());
    this.#ending = [];
  }

  /**
   * Renews a lease. False when it is gone or being expired: its holder must not be told that it still has it. Rejects
   * when the log may still say that it has less time than its holder would be promised.
   */
  async renew({ id, ttlSeconds }: Lease): Promise<boolean> {
    if (!this.#leases.renew(id, this.#clock.nowMs())) return false;
    if (!this.#leases.startRestore(id)) return true;
    let isApplied = false;
    try {
      await this.#restore({ id, remainingSeconds: ttlSeconds });
      isApplied = true;
    } finally {
      this.#leases.endRestore(id, isApplied);
    }
    return !this.#leases.isExpiring(id);
  }

  /** What is asked for in one turn shares entries: after a planned change of leader nearly every lease asks for this once. */
  #restore(checkpoint: LeaseCheckpoint): Promise<unknown> {
    if (this.#restores === null || this.#restores.leases.length >= MAX_CHECKPOINTS_PER_ENTRY) {
      const leases: LeaseCheckpoint[] = [];
      const applied = Promise.resolve().then(() => {
        if (this.#restores?.leases === leases) this.#restores = null;
        return this.#propose({ kind: 'LeaseCheckpoint', leases });
      });
      this.#restores = { leases, applied };
    }
    this.#restores.leases.push(checkpoint);
    return this.#restores.applied;
  }

  remainingMs(id: LeaseId): number {
    return this.#leases.remainingMs(id, this.#clock.nowMs());
  }

  /**
   * Puts into the log how much time each lease has left, for whoever leads next. Resolves also when the log does not
   * take that: leases then live longer.
   */
  async checkpointAll(): Promise<void> {
    const portions = [...this.#leases.lastCheckpoints(this.#clock.nowMs())];
    await Promise.allSettled(portions.map((leases) => this.#propose({ kind: 'LeaseCheckpoint', leases })));
  }

  tick(): void {
    const nowMs = this.#clock.nowMs();
    if (this.#ending.length === 0) this.#endLeases(nowMs);
    const checkpoints = this.#leases.checkpointsDue(nowMs);
    // A checkpoint that is lost costs nothing but a longer lease after the next election.
    if (checkpoints.length > 0) this.#propose({ kind: 'LeaseCheckpoint', leases: checkpoints }).catch(() => {});
  }

  #endLeases(nowMs: number): void {
    const leases = this.#leases.due(nowMs);
    if (leases.length === 0) return;
    this.#ending = leases;
    this.#propose({ kind: 'LeaseExpire', leases }).catch((error: unknown) => {
      // An entry whose outcome is late is in the log, and is applied as long as this member leads. To propose it again would give
      // more work to members that are behind.
      if (!(error instanceof RequestError && error.code === 'outcome_unknown')) this.expirySettled();
    });
  }
}
