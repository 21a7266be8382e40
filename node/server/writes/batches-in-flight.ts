/**
 * Limits the number and size of the write batches that a leader has in flight to a quorum.
 *
 * Each batch has a fixed cost: its messages, two disk writes, and the wake-ups for them. A low-latency cluster
 * therefore uses a few large batches. With a long round trip, writes would wait too long for the next batch. More
 * batches are then allowed, so that one starts every few milliseconds.
 */
import type { PeerState } from '../../transport/types.ts';

/** One batch is built while the other is being acknowledged. */
const FEWEST_BATCHES = 2;
const MS_BETWEEN_BATCHES = 5;
const MOST_BATCHES = 16;
/**
 * The maximum bytes in flight, enough to keep disks and networks busy. Further writes wait outside the log, where they
 * can still be dropped. In the log, they would cause work for every member even after their clients had disconnected.
 */
const MAX_BYTES = 4 << 20;

type Batch = { readonly lastIndex: number; readonly bytes: number };

export class BatchesInFlight {
  /** Oldest first. */
  #batches: Batch[] = [];
  /** The batch that is being built. */
  #next: Batch | null = null;
  #bytes = 0;
  #most = FEWEST_BATCHES;

  /** Whether new writes should wait for a later batch. */
  get isFull(): boolean {
    return this.#batches.length >= this.#most;
  }

  /** The number of bytes that may currently be added to the log. */
  get availableBytes(): number {
    return MAX_BYTES - this.#bytes;
  }

  /** Adds writes that the core has accepted to the current batch. */
  add(lastIndex: number, bytes: number): void {
    this.#next = { lastIndex, bytes: (this.#next?.bytes ?? 0) + bytes };
    this.#bytes += bytes;
  }

  endBatch(): void {
    if (this.#next !== null) this.#batches.push(this.#next);
    this.#next = null;
  }

  /** Releases the batches that are committed up to `index`. */
  committed(index: number): void {
    while (this.#batches.length > 0 && this.#batches[0]!.lastIndex <= index)
      this.#bytes -= this.#batches.shift()!.bytes;
  }

  clear(): void {
    this.#batches = [];
    this.#next = null;
    this.#bytes = 0;
  }

  /** @param peers the leader's view of the other members */
  adaptTo(peers: readonly Pick<PeerState, 'leastRoundTripMs'>[]): void {
    this.#most = batchesFor(peers);
  }
}

/** @param peers the leader's view of the other members */
export function batchesFor(peers: readonly Pick<PeerState, 'leastRoundTripMs'>[]): number {
  const roundTripsMs = peers.map(({ leastRoundTripMs }) => leastRoundTripMs ?? Number.POSITIVE_INFINITY);
  // A batch is in flight until the nearest majority, including this member, has it.
  const majority = Math.floor((peers.length + 1) / 2);
  const roundTripMs = roundTripsMs.sort((a, b) => a - b)[majority - 1] ?? 0;
  if (roundTripMs === Number.POSITIVE_INFINITY) return FEWEST_BATCHES;
  return Math.min(MOST_BATCHES, Math.max(FEWEST_BATCHES, Math.ceil(roundTripMs / MS_BETWEEN_BATCHES)));
}
