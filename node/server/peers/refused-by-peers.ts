/**
 * Decides when a member whose connections are refused stops participating in its cluster. One refusal is not enough,
 * even if it reports this member's removal. Other members may still need this member's vote to commit the removal or to
 * learn of the commit. The member therefore stops only if no peer is connected.
 */
import type { ParkedReason } from '../../../client/api/status.ts';
import type { Clock } from '../../../platform/runtime/clock.ts';
import type { RefusedHandshake } from '../../transport/types.ts';

export type RefusedByPeersDependencies = {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  readonly exitsWhenRemoved?: boolean | undefined;
  /** Whether no peer is connected, and no leader has been known for this long. */
  readonly isAlone: (forMs: number) => boolean;
  readonly leave: (reason: ParkedReason, message: string) => void;
};

const REASONS: Partial<Record<RefusedHandshake['code'], ParkedReason>> = {
  Removed: 'Removed',
  ClusterIdMismatch: 'ForeignCluster',
  IncarnationMismatch: 'NotAMember',
};

/** The number of election timeouts without a leader after which the member acts on a refusal. */
const ELECTION_TIMEOUTS = 3;
/** How long a removed member that exits waits for its other peers to disconnect. A removal cannot be a mistake. */
const REMOVAL_WAIT_MS = 100;

export class RefusedByPeers {
  readonly #deps: RefusedByPeersDependencies;
  /** The refusal that has not been acted on yet. */
  #refusal: RefusedHandshake | null = null;

  constructor(dependencies: RefusedByPeersDependencies) {
    this.#deps = dependencies;
  }

  refused(refusal: RefusedHandshake): void {
    const reason = REASONS[refusal.code] ?? null;
    if (reason === null || this.#refusal !== null) return;
    this.#refusal = refusal;
    const { clock, electionTimeoutMs, isAlone, leave } = this.#deps;
    const isExiting = reason === 'Removed' && this.#deps.exitsWhenRemoved === true;
    const limitMs = isExiting ? REMOVAL_WAIT_MS : ELECTION_TIMEOUTS * electionTimeoutMs;
    clock.after(limitMs, () => {
      if (this.#refusal !== refusal) return;
      this.#refusal = null;
      if (isAlone(isExiting ? 0 : limitMs)) leave(reason, refusal.message);
    });
  }

  /** Discards the refusal, because a known leader proves that this member still belongs to a cluster. */
  leaderKnown(): void {
    this.#refusal = null;
  }
}
