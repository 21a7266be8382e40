/**
 * ReadIndex: linearizable reads on the leader without writing to the log (thesis section 6.4).
 *
 * Waiting reads share one confirmation round. Each round has a number, which its heartbeats carry. A response with that
 * number or a higher one proves that the follower still followed this leader after the round began. A read never joins
 * a round in progress, because the responses may predate the read (etcd-io/etcd#20418).
 */
import type { MemberId } from './types.ts';

export type Read = {
  /** The member that responds to the client: a follower, or the leader for its own reads. */
  readonly from: MemberId;
  readonly requestId: number;
};

export type ReadRound = {
  readonly counter: number;
  /** The commit index when the round was sent. */
  readonly index: number;
  readonly reads: readonly Read[];
};

export class ReadRounds {
  #waiting: Read[] = [];
  /** Oldest first. */
  readonly #rounds: ReadRound[] = [];
  maxInFlight = 1;

  get oldest(): ReadRound | undefined {
    return this.#rounds[0];
  }

  /** Whether reads are waiting and another round may start. */
  get isRoundDue(): boolean {
    return this.#waiting.length > 0 && this.#rounds.length < this.maxInFlight;
  }

  add(read: Read): void {
    this.#waiting.push(read);
  }

  start(counter: number, index: number): void {
    this.#rounds.push({ counter, index, reads: this.#waiting });
    this.#waiting = [];
  }

  finishOldest(): void {
    this.#rounds.shift();
  }

  /** All reads that are not yet confirmed. */
  outstanding(): readonly Read[] {
    return [...this.#rounds.flatMap(({ reads }) => reads), ...this.#waiting];
  }
}
