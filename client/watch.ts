/**
 * A watch that outlives the member it began on: after a broken stream it goes on at another one, right behind the last
 * revision that was delivered. All events of a revision come together and in order; none is left out, and none comes
 * twice.
 */
import { abortSignal, checkOptions, flag, type Kinds, textOrBytes, wholeNumber } from './arguments.ts';
import { type Bytes, setParameter } from './bytes.ts';
import type { Caller } from './caller.ts';
import { errorFromAnswer, QuorateError } from './errors.ts';
import { EventStream, type ServerEvent } from './event-stream.ts';
import { KeyValue } from './key-value.ts';
import { isPassing, isTokenRefused } from './retry.ts';
import type { ApiWatchEvents, ApiWatchProgress } from './types.ts';
import { waitMs } from './wait.ts';

export type WatchOptions = ({ readonly key: Bytes } | { readonly prefix: Bytes }) & {
  /** First revision wanted, past or future; default: the first after the watch has started. */
  readonly startRevision?: number | undefined;
  /** Whether each event comes with the pair that it replaced. */
  readonly prev?: boolean | undefined;
  /** Whether to deliver batches without events, too: they say that everything through their revision was delivered. */
  readonly progress?: boolean | undefined;
  /** Ends the watch, without an error. */
  readonly signal?: AbortSignal | undefined;
};

const watchOptions: Kinds<WatchOptions & { key: Bytes; prefix: Bytes }> = {
  key: textOrBytes,
  prefix: textOrBytes,
  startRevision: wholeNumber,
  prev: flag,
  progress: flag,
  signal: abortSignal,
};

export type WatchEvent = {
  readonly type: 'put' | 'delete';
  readonly item: KeyValue;
  readonly previous: KeyValue | null;
};
/** All events of one revision that the watch wants. */
export type WatchBatch = { readonly revision: number; readonly events: readonly WatchEvent[] };

const LONGEST_PAUSE_MS = 1_000;

export class Watch implements AsyncIterable<WatchBatch> {
  readonly #caller: Caller;
  readonly #options: WatchOptions;
  /** The next revision wanted; null until a member has said where the watch begins. */
  #next: number | null;
  #stream: EventStream | null = null;
  /** Whose stream it is or was last. */
  #endpoint = '';
  #started: Promise<number> | null = null;
  #isClosed = false;

  constructor(caller: Caller, options: WatchOptions) {
    checkOptions(options, watchOptions);
    this.#caller = caller;
    this.#options = options;
    this.#next = options.startRevision ?? null;
  }

  /**
   * Connects. Resolves with the revision that the watch begins at, once nothing from there on can be missed. Iterating
   * starts by itself; call this before doing something whose event must be seen.
   */
  start(): Promise<number> {
    this.#started ??= this.#begin();
    return this.#started;
  }

  /** Ends the watch, without an error for whoever iterates. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#leaveStream();
  }

  /**
   * Delivers the batches. Once started, it waits for members that are away without end: bound that by `signal`, which
   * ends it quietly.
   *
   * @throws {CompactedError} when history is gone from the next revision on; {QuorateError} for what no retry mends
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<WatchBatch, void, void> {
    const { signal, progress } = this.#options;
    this.#isClosed = false;
    try {
      await this.start();
      while (signal?.aborted !== true) {
        this.#stream ??= await this.#reopen();
        const event = (await this.#stream?.next(signal)) ?? null;
        if (this.#isClosed) return;
        const batch = event === null ? await this.#pause() : await this.#take(event);
        if (batch !== null && (batch.events.length > 0 || progress === true)) yield batch;
      }
    } catch (error) {
      if (signal?.aborted !== true) throw error;
    } finally {
      await this.#leaveStream();
    }
  }

  async #begin(): Promise<number> {
    for (;;) {
      this.#stream = await this.#open();
      if (this.#next !== null) return this.#next;
      // Every stream begins with a progress event, whose revision is the last one before the watch.
      const event = await this.#stream.next(this.#options.signal);
      this.#options.signal?.throwIfAborted();
      if (event === null) await this.#pause();
      else await this.#take(event);
      if (this.#next !== null) return this.#next;
    }
  }

  /** Null once the watch is closed. */
  async #reopen(): Promise<EventStream | null> {
    while (!this.#isClosed) {
      try {
        return await this.#open();
      } catch (error) {
        if (!(error instanceof QuorateError) || !isPassing(error)) throw error;
        // With a short time for each call, it has ended without any wait of its own.
        await this.#pause();
      }
    }
    return null;
  }

  async #leaveStream(): Promise<void> {
    await this.#stream?.close();
    this.#stream = null;
  }

  async #open(): Promise<EventStream> {
    const { signal, prev } = this.#options;
    const query = new URLSearchParams();
    if ('key' in this.#options) setParameter(query, 'key', this.#options.key);
    else setParameter(query, 'prefix', this.#options.prefix);
    if (this.#next !== null) query.set('start_revision', String(this.#next));
    if (prev === true) query.set('prev', 'true');
    const headers = { accept: 'text/event-stream' };
    return this.#caller.call(
      { method: 'GET', path: '/v1/watch', query, headers, isRepeatable: true },
      { signal },
      async (response, endpoint) => {
        if (response.body === null) throw new Error('the response has no body');
        this.#endpoint = endpoint;
        return new EventStream(response.body, () => this.#caller.isAlive(endpoint));
      },
    );
  }

  /** The batch of an event; null where the event brings nothing new. */
  async #take(event: ServerEvent): Promise<WatchBatch | null> {
    if (event.event === 'failure') {
      const error = errorFromAnswer(0, JSON.parse(event.data), 'the watch');
      // With a new token the next stream may begin; if not, that one says so.
      if (!isPassing(error) && !isTokenRefused(error)) throw error;
      return this.#pause();
    }
    if (event.event === 'progress') {
      const { revision } = JSON.parse(event.data) as ApiWatchProgress;
      if (this.#next !== null && revision < this.#next) return null;
      this.#next = revision + 1;
      return { revision, events: [] };
    }
    if (event.event !== 'events') return null;
    const { revision, events } = JSON.parse(event.data) as ApiWatchEvents;
    // After a reconnect, the new stream may repeat revisions that the old one delivered.
    if (this.#next !== null && revision < this.#next) return null;
    this.#next = revision + 1;
    return { revision, events: events.map(watchEvent) };
  }

  /**
   * Leaves a member whose stream has ended: cut off from the others, it may well begin another one. The wait is random, so
   * that the watchers of a member that died do not all come back in the same moment.
   */
  async #pause(): Promise<null> {
    this.#caller.leave(this.#endpoint);
    await this.#leaveStream();
    await waitMs(LONGEST_PAUSE_MS * Math.random() ** 2, this.#options.signal);
    return null;
  }
}

function watchEvent(event: ApiWatchEvents['events'][number]): WatchEvent {
  return {
    type: event.type,
    item: KeyValue.fromApi(event.item),
    previous: event.previous === undefined ? null : KeyValue.fromApi(event.previous),
  };
}
