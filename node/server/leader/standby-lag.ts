/** Computes how long ago a standby last equaled its source, for the metric `quorate_follow_behind_seconds`. */
import { acceptsWrites, type Replication } from '../../store/replication/state.ts';
import type { Replay } from '../../store/types.ts';
import type { Clock } from '../clock.ts';

export class StandbyLag {
  readonly #clock: Pick<Clock, 'nowMs' | 'wallMs'>;
  #sinceMs: number;
  /** When a follower without a session last reported that the standby is in sync. Such reports are not replicated. */
  #reportedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'nowMs' | 'wallMs'>) {
    this.#clock = clock;
    this.#sinceMs = clock.nowMs();
  }

  /** The cluster has stopped accepting writes. */
  restart(): void {
    this.#sinceMs = this.#clock.nowMs();
  }

  replayed({ previous, revision, leases, session }: Replay): void {
    if (session === undefined && previous === revision && leases.length === 0) this.#reportedMs = this.#clock.nowMs();
  }

  /** 0 for a cluster that accepts writes. The replicated sync time keeps a leader change from resetting the lag. */
  behindMs(replication: Replication): number {
    if (acceptsWrites(replication)) return 0;
    const { role } = replication;
    const nowMs = this.#clock.nowMs();
    const synced = 'synced' in role ? role.synced : null;
    const knownMs = synced === null ? nowMs - this.#sinceMs : this.#clock.wallMs() - synced.wallMs;
    return Math.max(0, Math.min(knownMs, nowMs - this.#reportedMs));
  }
}
