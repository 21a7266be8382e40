/**
 * A watch with automatic failover. If its stream breaks, it resumes on another member after the last delivered
 * revision. The events of a revision arrive together and in order, without gaps or duplicates.
 */

import { apiHeaders } from '../api/headers.ts';
import type { ApiWatchEvents, ApiWatchProgress } from '../api/watches.ts';
import { abortSignal, checkOptions, flag, type Kinds, textOrBytes, wholeNumber } from '../arguments.ts';
import { setParameter } from '../bytes.ts';
import { type Caller, IS_ESTABLISHED } from '../calls/caller.ts';
import { isNotPrimary } from '../calls/primary.ts';
import { isOutage, isTokenRefused, isTransientError } from '../calls/retry.ts';
import { errorFromResponse, HistoryChangedError } from '../errors.ts';
import { KeyValue } from '../keys/key-value.ts';
import { waitMs } from '../wait.ts';
import { type Cursor, readCursor, relationOf, type WatchedKeys, watchedKeysOf } from './cursor.ts';
import { EventStream, type ServerEvent } from './event-stream.ts';
import { GapDetector } from './gap-detector.ts';
import { interruptible } from './interruptible.ts';

export type WatchOptions = WatchedKeys & {
  /** The first revision to deliver, past or future. Default: the first revision after the watch starts. */
  readonly startRevision?: number | undefined;
  /** Whether each event includes the previous key-value pair. */
  readonly prev?: boolean | undefined;
  /** Whether to also deliver empty batches, which confirm that all events up to their revision have been delivered. */
  readonly progress?: boolean | undefined;
  /** Ends the watch without an error. */
  readonly signal?: AbortSignal | undefined;
};

const watchOptions: Kinds<WatchOptions> = {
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
/** All matching events of one revision. */
export type WatchBatch = { readonly revision: number; readonly events: readonly WatchEvent[] };

/** What `follow` passes to the watch that continues its read. */
type Origin = {
  /** The revision and the history of that read. */
  readonly known: Cursor;
  /**
   * Called before the watch resumes after a long time without a connection. Throws unless the cluster's keys at this
   * revision are those that the watch has delivered.
   */
  readonly verify: (revision: number) => Promise<void>;
  readonly connection: Connection;
};

/** Established once a member has accepted the watch. The successive watches of one `follow` share it. */
export type Connection = {
  isEstablished: boolean;
  /** Receives true for each event from a member, and false when the stream is gone. */
  readonly onStreaming?: ((isStreaming: boolean) => void) | undefined;
};

/** Work in progress, and the signal that cancels it. */
type Task<T> = { readonly signal: AbortSignal | undefined; readonly done: Promise<T> };

const LONGEST_PAUSE_MS = 1_000;

export class Watch implements AsyncIterable<WatchBatch> {
  readonly #caller: Caller;
  readonly #options: WatchOptions;
  /** The next revision to deliver, or null until a member has reported where the watch starts. */
  #next: number | null;
  /** The newest revision that is known to exist. `#next` can be in the future. */
  #known: Cursor;
  #stream: EventStream | null = null;
  /** The endpoint of the current or most recent stream. */
  #endpoint = '';
  #started: Promise<number> | null = null;
  #firstConnection: Task<number> | null = null;
  #lastIteration: Task<void> | null = null;
  #isClosed = false;
  readonly #verify: Origin['verify'] | undefined;
  readonly #connection: Connection;
  #gaps = new GapDetector();
  readonly #onAbort = (): void => void this.#leaveStream();

  constructor(caller: Caller, options: WatchOptions, origin?: Origin) {
    checkOptions(options, watchOptions);
    this.#caller = caller;
    this.#options = options;
    this.#next = options.startRevision ?? null;
    this.#known = origin?.known ?? { revision: 0, history: null };
    this.#verify = origin?.verify;
    this.#connection = origin?.connection ?? { isEstablished: false };
  }

  /**
   * Connects, and resolves with the start revision. From then on, no event can be missed. Iterating connects
   * automatically, so you need this call only before an action whose event you must not miss.
   */
  start(): Promise<number> {
    this.#started ??= this.#start();
    return this.#started;
  }

  /** Ends the watch. A running iteration finishes without an error. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#leaveStream();
  }

  /**
   * Yields the batches. Once started, the watch retries unavailable members indefinitely. Use `signal` to end it
   * without an error. The iterator's `return()` ends only that iteration, and the next one resumes the watch.
   *
   * @throws {CompactedError} `compacted` if the next revision has been compacted, or `history_changed` if the cluster
   *   was recreated or rolled back; {QuorateError} another permanent error
   */
  [Symbol.asyncIterator](): AsyncGenerator<WatchBatch, void, void> {
    return interruptible(this.#options, (signal) => {
      // If the iterator ends before its first `next()`, its body never runs, but `start()` may have opened a stream.
      signal.addEventListener('abort', () => void this.#leaveUnreadStream(null));
      return this.#iterate(signal);
    });
  }

  /** Only an iteration reads the stream and would notice an abort, but none may ever begin. */
  async #start(): Promise<number> {
    const { signal } = this.#options;
    const revision = await this.#connectOnce(signal);
    if (signal?.aborted || this.#isClosed) await this.#leaveStream();
    else if (this.#stream !== null) signal?.addEventListener('abort', this.#onAbort);
    return revision;
  }

  /** Owns the stream for the duration of one iteration. */
  async *#iterate(signal: AbortSignal): AsyncGenerator<WatchBatch, void, void> {
    if (signal.aborted) return this.#leaveStream();
    const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
    const previous = this.#lastIteration;
    let finish = (): void => {};
    const done = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const iteration = { signal, done };
    this.#lastIteration = iteration;
    this.#isClosed = false;
    try {
      // An interrupted iteration may still be closing its stream.
      if (previous?.signal?.aborted) await previous.done;
      await Promise.race([this.#connectOnce(signal), aborted]);
      while (!signal.aborted) {
        this.#stream ??= await this.#reopen(signal);
        const event = (await this.#stream?.next(signal)) ?? null;
        if (this.#isClosed || signal.aborted) return;
        const batch = event === null ? await this.#pause(signal) : await this.#take(event, signal);
        if (batch !== null && (batch.events.length > 0 || this.#options.progress === true)) yield batch;
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      await this.#leaveStream();
      finish();
      void this.#leaveUnreadStream(iteration);
    }
  }

  /** Waits for a pending `start()`, and closes its stream unless an iteration has begun since `ended`. */
  async #leaveUnreadStream(ended: Task<void> | null): Promise<void> {
    await Promise.allSettled([this.#started, this.#firstConnection?.done]);
    if (this.#lastIteration === ended) await this.#leaveStream();
  }

  /** `start()` and the iterations share the first connection. If its initiator cancels it, the next caller repeats it. */
  async #connectOnce(signal: AbortSignal | undefined): Promise<number> {
    for (;;) {
      this.#firstConnection ??= { signal, done: this.#begin(signal) };
      const connection = this.#firstConnection;
      try {
        return await connection.done;
      } catch (error) {
        if (signal?.aborted || !connection.signal?.aborted) throw error;
        if (this.#firstConnection === connection) this.#firstConnection = null;
      }
    }
  }

  async #begin(signal: AbortSignal | undefined): Promise<number> {
    for (;;) {
      this.#stream = await this.#open(signal);
      if (this.#next !== null) return this.#next;
      // Every stream begins with a progress event, whose revision is the last one before the watch.
      const event = await this.#stream.next(signal);
      if (signal?.aborted) await this.#leaveStream();
      signal?.throwIfAborted();
      if (event === null) await this.#pause(signal);
      else await this.#take(event, signal);
      if (this.#next !== null) return this.#next;
    }
  }

  /** Returns null once the watch is closed. */
  async #reopen(signal: AbortSignal | undefined): Promise<EventStream | null> {
    while (!this.#isClosed) {
      try {
        return await this.#open(signal);
      } catch (error) {
        if (!isOutage(error, this.#connection.isEstablished)) throw error;
        // Pause to avoid a busy loop: with a short timeout, the call may have failed without any backoff.
        await this.#pause(signal);
      }
    }
    return null;
  }

  async #leaveStream(): Promise<void> {
    const stream = this.#stream;
    this.#stream = null;
    this.#connection.onStreaming?.(false);
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
    await stream?.close();
  }

  async #open(signal: AbortSignal | undefined): Promise<EventStream> {
    const stream = await this.#connect(signal);
    const { revision } = this.#known;
    if (this.#verify === undefined || revision === 0 || !this.#gaps.hasRecentGap) return stream;
    // The stream may occupy the connection that the verification needs.
    await stream.close();
    await this.#verify(revision);
    this.#gaps = new GapDetector();
    return this.#open(signal);
  }

  async #connect(signal: AbortSignal | undefined): Promise<EventStream> {
    const { prev } = this.#options;
    const query = new URLSearchParams();
    const keys = watchedKeysOf(this.#options);
    if (keys.key === undefined) setParameter(query, 'prefix', keys.prefix);
    else setParameter(query, 'key', keys.key);
    if (this.#next !== null) query.set('start_revision', String(this.#next));
    if (prev === true) query.set('prev', 'true');
    const headers = { accept: 'text/event-stream' };
    const opened = await this.#caller.call(
      { method: 'GET', path: '/v1/watch', query, headers, isRepeatable: true, needsPrimary: true, expects: 'Events' },
      { signal, [IS_ESTABLISHED]: this.#connection.isEstablished },
      async ({ response, endpoint }) => {
        if (response.body === null) throw new Error('the response has no body');
        this.#endpoint = endpoint;
        const isAlive = () => this.#caller.isAlive(endpoint);
        return { stream: new EventStream(response.body, isAlive, () => this.#gaps.recordContact()), response };
      },
    );
    this.#connection.isEstablished = true;
    try {
      await this.#checkHistory(opened.response.headers, signal);
    } catch (error) {
      await opened.stream.close();
      throw error;
    }
    return opened.stream;
  }

  async #checkHistory(headers: Headers, signal: AbortSignal | undefined): Promise<void> {
    const { revision } = this.#known;
    const history = headers.get(apiHeaders.history);
    const relation = relationOf(this.#known.history, history);
    if (relation === 'Unrelated') throw new HistoryChangedError(`${this.#endpoint} now belongs to a different cluster`);
    // A member with a lower revision may only be lagging, so a linearizable read decides.
    if (relation === 'SameCluster' && Number(headers.get(apiHeaders.revision)) < revision) {
      const newest = await readCursor(this.#caller, this.#options, { signal, [IS_ESTABLISHED]: true });
      if (newest.revision < revision)
        throw new HistoryChangedError(`the cluster went back from revision ${revision} to ${newest.revision}`);
    }
    this.#known = { revision: relation === 'Replica' ? 0 : revision, history: history ?? this.#known.history };
  }

  /** Converts an event to a batch. Returns null if it contains nothing new. */
  async #take(event: ServerEvent, signal: AbortSignal | undefined): Promise<WatchBatch | null> {
    if (event.event === 'failure') {
      const error = errorFromResponse(0, JSON.parse(event.data), 'the watch');
      // Reconnect if the token was rejected. Reconnecting gets a new token, and throws if that one is rejected too.
      // It also finds the primary, or waits for one. It throws `replaced` if every cluster is replaced.
      if (!isTransientError(error) && !isTokenRefused(error) && !isNotPrimary(error)) throw error;
      return this.#pause(signal);
    }
    this.#connection.onStreaming?.(true);
    if (event.event === 'progress') {
      const { revision } = JSON.parse(event.data) as ApiWatchProgress;
      return this.#advance(revision, []);
    }
    if (event.event !== 'events') return null;
    const { revision, events } = JSON.parse(event.data) as ApiWatchEvents;
    return this.#advance(revision, events);
  }

  #advance(revision: number, events: ApiWatchEvents['events']): WatchBatch | null {
    // After a reconnect, the new stream may repeat revisions that the old one delivered.
    if (this.#next !== null && revision < this.#next) return null;
    this.#next = revision + 1;
    this.#known = { ...this.#known, revision };
    return { revision, events: events.map(watchEvent) };
  }

  /**
   * Switches away from the member whose stream has ended. That member may be partitioned from the cluster and yet
   * accept a new stream. The delay is random, so that the watchers of a failed member do not all reconnect at once.
   */
  async #pause(signal: AbortSignal | undefined): Promise<null> {
    this.#caller.leave(this.#endpoint);
    await this.#leaveStream();
    await waitMs(LONGEST_PAUSE_MS * Math.random() ** 2, signal);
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
