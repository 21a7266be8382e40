/**
 * The store delivers a large revision in several batches. This class combines them for clients that need a whole
 * revision in one message. Events are held in encoded form (about 50 bytes per delete). They count toward the response
 * budget, the member's memory limit for unsent responses.
 */
import type { BufferedResponse, ResponseBudget } from '../../../server/response-budget.ts';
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
  readonly #responseBudget: ResponseBudget;
  readonly #maxBytes: number;
  readonly #held: BufferedResponse;
  readonly #chunks: Buffer[] = [];
  #bytes = 0;

  /** @param abortStream a callback that ends the watch when the response budget must reclaim the memory */
  constructor(revision: number, responseBudget: ResponseBudget, maxBytes: number, abortStream: () => void) {
    this.#revision = revision;
    this.#responseBudget = responseBudget;
    this.#maxBytes = maxBytes;
    this.#held = responseBudget.hold(0, abortStream, { isWhole: false });
  }

  /** @throws RevisionTooLarge; RequestError `overloaded` if the response budget is exhausted */
  add(events: readonly WatchedEvent[]): void {
    this.#responseBudget.assertCapacity();
    const chunk = encodeWatchedEvents(events);
    this.#bytes += chunk.length;
    if (this.#bytes > this.#maxBytes) throw new RevisionTooLarge(this.#revision, this.#maxBytes);
    this.#chunks.push(chunk);
    this.#held.add(chunk.length);
    // The budget aborts responses that make no progress. Report the new bytes as progress, although none were sent.
    this.#held.took(chunk.length, 0);
  }

  /** Returns the events and releases them from the response budget. The sender then accounts for them. */
  take(): readonly Buffer[] {
    this.#held.end();
    return this.#chunks;
  }
}
