/**
 * Joins the batches of a large revision, for a caller that takes all its events in one message. They are kept as the bytes that are
 * sent, some fifty for a delete, and count among the answers that the member holds for its clients.
 */
import type { BufferedResponse, ResponseBudget } from '../../../server/response-budget.ts';
import type { WatchedEvent } from '../../../store/types.ts';
import { encodeWatchedEvents } from '../../proto/watch-codec.ts';

/** The events of one revision are more than the caller can be sent in one message. */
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

  /** @param breakOff ends the watch when others need the room */
  constructor(revision: number, responseBudget: ResponseBudget, maxBytes: number, breakOff: () => void) {
    this.#revision = revision;
    this.#responseBudget = responseBudget;
    this.#maxBytes = maxBytes;
    this.#held = responseBudget.hold(0, breakOff, { isWhole: false });
  }

  /** @throws RevisionTooLarge; RequestError `overloaded` while the member holds too much */
  add(events: readonly WatchedEvent[]): void {
    this.#responseBudget.assertCapacity();
    const chunk = encodeWatchedEvents(events);
    this.#bytes += chunk.length;
    if (this.#bytes > this.#maxBytes) throw new RevisionTooLarge(this.#revision, this.#maxBytes);
    this.#chunks.push(chunk);
    this.#held.add(chunk.length);
    // What has come shows that this goes on, as it does where a client has taken bytes.
    this.#held.took(chunk.length, 0);
  }

  /** Gives the events away: whoever sends them counts them from then on. */
  take(): readonly Buffer[] {
    this.#held.end();
    return this.#chunks;
  }
}
