/**
 * Buffers the source's events while a request to the standby is in flight, so that the next request carries all of
 * them.
 */
import type { KeyEvent } from '../../node/store/types.ts';
import type { SourceBatch } from '../clusters/source.ts';

const MAX_BUFFERED_BYTES = 16 << 20;
/** The approximate memory of an event besides its key and value. */
const EVENT_BYTES = 256;

export class EventQueue {
  #events: KeyEvent[] = [];
  #isContinued = false;
  #bytes = 0;
  #end: { readonly error: unknown } | null = null;
  #changed = Promise.withResolvers<void>();

  /** Resolves when there is space for more. */
  async add({ events, isContinued }: SourceBatch): Promise<void> {
    for (const event of events) {
      this.#events.push(event);
      this.#bytes += event.item.key.length + event.item.value.length + EVENT_BYTES;
    }
    this.#isContinued = isContinued;
    this.#notify();
    while (this.#bytes > MAX_BUFFERED_BYTES && this.#end === null) await this.#changed.promise;
  }

  end(error: unknown): void {
    this.#end ??= { error };
    this.#notify();
  }

  /** Waits for events and returns all that are buffered. @throws the error that ended the queue, once it is empty */
  async take(): Promise<SourceBatch> {
    while (this.#events.length === 0) {
      if (this.#end !== null) throw this.#end.error;
      await this.#changed.promise;
    }
    const batch = { events: this.#events, isContinued: this.#isContinued };
    this.#events = [];
    this.#bytes = 0;
    this.#notify();
    return batch;
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
