/**
 * Decides when a member acts on a refused handshake. One refusal is not enough, even if it reports this member's
 * removal. Other members may still need this member's vote to commit the removal or to learn that it is committed, and
 * would be blocked forever if it left. A refusal therefore counts only when no peer is connected.
 */
import type { ParkedReason } from '../../../client/types.ts';
import type { RefusedHandshake } from '../../transport/types.ts';
import type { Clock } from '../clock.ts';

export type RefusedByPeersDependencies = {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** Whether no peer is connected, and no leader has been known for this long. */
  readonly isAlone: (forMs: number) => boolean;
  readonly leave: (reason: ParkedReason, message: string) => void;
};

const REASONS: Partial<Record<RefusedHandshake['code'], ParkedReason>> = {
  Removed: 'Removed',
  ClusterIdMismatch: 'ForeignCluster',
  IncarnationMismatch: 'NotAMember',
};

/** The number of election timeouts without a leader after which a refusal is accepted. */
const ELECTION_TIMEOUTS = 3;

export class RefusedByPeers {
  readonly #with: RefusedByPeersDependencies;
  /** The refusal that has not been acted on yet. */
  #refusal: RefusedHandshake | null = null;

  constructor(dependencies: RefusedByPeersDependencies) {
    this.#with = dependencies;
  }

  refused(refusal: RefusedHandshake): void {
    const reason = REASONS[refusal.code] ?? null;
    if (reason === null || this.#refusal !== null) return;
    this.#refusal = refusal;
    const { clock, electionTimeoutMs, isAlone, leave } = this.#with;
    const limitMs = ELECTION_TIMEOUTS * electionTimeoutMs;
    clock.after(limitMs, () => {
      if (this.#refusal !== refusal) return;
      this.#refusal = null;
      if (isAlone(limitMs)) leave(reason, refusal.message);
    });
  }

  /** Discards the refusal, because a known leader proves that this member still belongs to a cluster. */
  leaderKnown(): void {
    this.#refusal = null;
  }
}
