/**
 * Manages leases on the leader. Only the leader counts down TTLs, and its decisions go through the log. Each new leader
 * creates a manager from the remaining TTLs in the last checkpoints.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import {
  type Expiry,
  type LeaseCheckpoint,
  LeaseClock,
  MAX_CHECKPOINTS_PER_ENTRY,
  MAX_KEYS_PER_EXPIRY,
} from '../../store/cluster/index.ts';
import type { Command, Lease, LeaseId, Result } from '../../store/types.ts';

/** Counts the keys of these leases, which are in ID order. A lease's count may stop at `maxKeys`. */
type CountKeys = (ids: readonly LeaseId[], maxKeys: number) => Promise<ReadonlyMap<LeaseId, number>>;

export class LeaseManager {
  readonly #leases = new LeaseClock();
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #propose: (command: Command) => Promise<Result>;
  readonly #countKeys: CountKeys;
  /**
   * The leases in the expiry entry that is in flight. The next expiry entry waits for this one, so that other writes
   * can run in between.
   */
  #expiring: readonly Expiry[] = [];
  #isCountingKeys = false;
  /**
   * The renewed leases for the next checkpoint entry, which resets them to their full TTL. Null once it is proposed.
   */
  #nextCheckpoint: { readonly leases: LeaseCheckpoint[]; readonly applied: Promise<Result> } | null = null;

  /**
   * @param propose a function that proposes a command, and rejects if the entry was refused or its outcome is unknown
   */
  constructor(
    leases: Iterable<Lease>,
    clock: Pick<Clock, 'nowMs'>,
    propose: (command: Command) => Promise<Result>,
    countKeys: CountKeys,
  ) {
    this.#leases.start(leases, clock.nowMs());
    this.#clock = clock;
    this.#propose = propose;
    this.#countKeys = countKeys;
  }

  granted(lease: Lease): void {
    if (!this.#leases.has(lease)) this.#leases.add(lease, this.#clock.nowMs());
  }

  gone(id: LeaseId): void {
    this.#leases.remove(id);
  }

  /** Keeps leases from expiring until the returned function is called, and for one TTL after that. */
  hold(ids: readonly LeaseId[]): () => void {
    const releases = ids.map((id) => this.#leases.hold(id));
    return () => {
      const nowMs = this.#clock.nowMs();
      for (const release of releases) release(nowMs);
    };
  }

  /** Call when the expiry entry was applied or refused. Its leases that still exist become due again. */
  finishExpiry(): void {
    this.#leases.retryExpiry(this.#expiring, this.#clock.nowMs());
    this.#expiring = [];
  }

  /**
   * Renews a lease. Returns false if it is gone or expiring.
   *
   * If the lease's last checkpoint has less than the full TTL, the next leader would expire it too early. The renewal
   * therefore first commits a checkpoint with the full TTL, and rejects if that fails.
   */
  async renew({ id, ttlSeconds }: Lease): Promise<boolean> {
    if (!this.#leases.renew(id, this.#clock.nowMs())) return false;
    if (!this.#leases.startFullTtlCheckpoint(id)) return true;
    let isApplied = false;
    try {
      await this.#checkpointFullTtl({ id, remainingSeconds: ttlSeconds });
      isApplied = true;
    } finally {
      this.#leases.endFullTtlCheckpoint(id, isApplied);
    }
    return !this.#leases.isExpiring(id);
  }

  /**
   * Batches the full-TTL checkpoints of one event loop iteration. After a leadership transfer, nearly every lease needs
   * one.
   */
  #checkpointFullTtl(checkpoint: LeaseCheckpoint): Promise<unknown> {
    if (this.#nextCheckpoint === null || this.#nextCheckpoint.leases.length >= MAX_CHECKPOINTS_PER_ENTRY) {
      const leases: LeaseCheckpoint[] = [];
      const applied = Promise.resolve().then(() => {
        if (this.#nextCheckpoint?.leases === leases) this.#nextCheckpoint = null;
        return this.#propose({ kind: 'LeaseCheckpoint', leases });
      });
      this.#nextCheckpoint = { leases, applied };
    }
    this.#nextCheckpoint.leases.push(checkpoint);
    return this.#nextCheckpoint.applied;
  }

  remainingMs(id: LeaseId): number {
    return this.#leases.remainingMs(id, this.#clock.nowMs());
  }

  /**
   * Checkpoints the remaining TTL of every lease for the next leader. Resolves even on failure, because a missing
   * checkpoint only extends the leases.
   */
  async checkpointAll(): Promise<void> {
    const portions = [...this.#leases.lastCheckpoints(this.#clock.nowMs())];
    await Promise.allSettled(portions.map((leases) => this.#propose({ kind: 'LeaseCheckpoint', leases })));
  }

  tick(): void {
    const nowMs = this.#clock.nowMs();
    if (this.#expiring.length === 0) this.#proposeExpiry(nowMs);
    const checkpoints = this.#leases.checkpointsDue(nowMs);
    // A lost checkpoint only extends the lease after the next election.
    if (checkpoints.length > 0) this.#propose({ kind: 'LeaseCheckpoint', leases: checkpoints }).catch(() => {});
  }

  #proposeExpiry(nowMs: number): void {
    const leases = this.#leases.due(nowMs);
    if (leases.length === 0) return;
    this.#expiring = leases;
    this.#propose({ kind: 'LeaseExpire', leases }).catch((error: unknown) => {
      // An entry that timed out is still in the log and will be applied while this member leads. Proposing it again
      // would add work for members that are already behind.
      if (!(error instanceof RequestError && error.code === 'outcome_unknown')) this.finishExpiry();
    });
    if (!this.#isCountingKeys) void this.#countKeysAhead(nowMs);
  }

  /** Counts the keys of the next overdue leases while an entry is in flight. The counts size the following entries. */
  async #countKeysAhead(nowMs: number): Promise<void> {
    const ids = this.#leases.listUncounted(nowMs);
    if (ids.length === 0) return;
    this.#isCountingKeys = true;
    try {
      this.#leases.setKeyCounts(await this.#countKeys(ids, MAX_KEYS_PER_EXPIRY));
    } catch {
      // Uncounted leases still expire. Their entry reads the same rows, and reports a storage failure.
    }
    this.#isCountingKeys = false;
  }
}
