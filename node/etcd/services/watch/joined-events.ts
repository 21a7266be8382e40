/**
 * The store delivers a large revision in several batches. This class combines them for clients that need a whole
 * revision in one message. Events are held in encoded form (about 50 bytes per delete). They count toward the
 * member's memory budget.
 */
import type { Reservation } from '../../../admission/memory-budget.ts';
import type { WatchedEvent } from '../../../store/types.ts';
import { encodeWatchedEvents } from '../../proto/watch-codec.ts';

/** The events of one revision exceed the client's maximum message size. */
export class RevisionTooLarge extends Error {
  readonly revision: number;

  constructor(revision: number, maxBytes: number) {
    super(
      `revision ${revision} has more than ${maxBytes} bytes of events for this watch: read the keys again, or ` +
        'enable the fragment option',
    );
    this.revision = revision;
  }
}

export class JoinedEvents {
  readonly #revision: number;
  readonly #memory: Reservation;
  readonly #maxBytes: number;
  readonly #chunks: Buffer[] = [];

  constructor(revision: number, memory: Reservation, maxBytes: number) {
    this.#revision = revision;
    this.#memory = memory;
    this.#maxBytes = maxBytes;
  }

  /** @throws RevisionTooLarge; LimitError if the memory budget is spent */
  add(events: readonly WatchedEvent[]): void {
    const chunk = encodeWatchedEvents(events);
    if (this.#memory.bytes + chunk.length > this.#maxBytes) throw new RevisionTooLarge(this.#revision, this.#maxBytes);
    this.#memory.addOrThrow(chunk.length);
    this.#chunks.push(chunk);
  }

  /** Returns the events and releases them from the budget. The sender then accounts for them. */
  take(): readonly Buffer[] {
    this.#memory.release();
    // The stack of an error from `add` references this object, and can outlive the reservation.
    return this.#chunks.splice(0);
  }
}
