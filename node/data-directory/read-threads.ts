/**
 * The clients' share of libuv's thread pool. Each read of the engine occupies a thread while it waits for the disk, and
 * the pool has a single queue. Range reads therefore queue here, and leave a third of the pool to the log, the applier
 * and the member's other work.
 *
 * One request can queue hundreds of reads (store/engine/concurrent-scans.ts). Requests therefore take turns. An ended
 * request has no turn or reservation that would limit its reads, so they leave the queue at once.
 */
import type { EngineReader, RequestLifetime, Row } from '../store/engine/index.ts';

const LIBUV_THREADS = { default: 4, max: 1024 };
/** Each part of a lookup costs a round trip through the binding. */
const MIN_KEYS_PER_PART = 4;

/** The size of the pool for a value of `UV_THREADPOOL_SIZE`. libuv starts one thread if the value is not a number. */
export function parsePoolSize(value: string | undefined): number {
  if (value === undefined) return LIBUV_THREADS.default;
  return Math.min(LIBUV_THREADS.max, Math.max(1, Number.parseInt(value, 10) || 1));
}

/** The reads of one request from one snapshot. */
type Caller = {
  readonly request: RequestLifetime;
  readonly waiters: PromiseWithResolvers<void>[];
  stopListening: (() => void) | null;
};

export class ReadThreads {
  readonly #maxBusy: number;
  /** Splitting leaves some of the share idle, so that small reads do not wait for one cold list. */
  readonly #maxBusyAfterSplit: number;
  readonly #countDiskReads: () => number;
  /** The callers that have waiting reads, in the order of their turns. */
  readonly #callers: Caller[] = [];
  #busy = 0;
  #diskReads = 0;

  /** @param countDiskReads returns a number that grows whenever the process misses the page cache */
  constructor(poolSize: number, countDiskReads: () => number) {
    this.#maxBusy = twoThirdsOf(poolSize);
    this.#maxBusyAfterSplit = twoThirdsOf(this.#maxBusy);
    this.#countDiskReads = countDiskReads;
  }

  /** @param snapshot must not change, because the parts of a lookup read it at different times */
  confine(snapshot: EngineReader, request: RequestLifetime): EngineReader {
    const caller: Caller = { request, waiters: [], stopListening: null };
    return {
      get: (key) => this.#run(caller, () => snapshot.get(key)),
      getMany: (keys) => this.#lookUp(caller, snapshot, keys),
      scan: (range, options) => this.#run(caller, () => snapshot.scan(range, options)),
      pages: (range, options) => this.#confinePages(caller, snapshot.pages(range, options)),
      yieldTurn: () => snapshot.yieldTurn(),
    };
  }

  /**
   * RocksDB reads the blocks of one lookup serially, so concurrent parts overlap the waits for the disk. While the page
   * cache has the blocks, parts would only cost CPU time.
   */
  #lookUp(caller: Caller, snapshot: EngineReader, keys: readonly Uint8Array[]): Promise<(Buffer | null)[]> {
    const read = (some: readonly Uint8Array[]) => this.#run(caller, () => snapshot.getMany(some));
    const partCount = Math.min(this.#maxBusyAfterSplit - this.#busy, Math.floor(keys.length / MIN_KEYS_PER_PART));
    if (partCount < 2 || this.#takeDiskReads() === 0) return read(keys);
    const startOf = (part: number): number => Math.floor((part * keys.length) / partCount);
    const parts = Array.from({ length: partCount }, (_, part) => read(keys.slice(startOf(part), startOf(part + 1))));
    return Promise.all(parts).then((values) => values.flat());
  }

  /** Returns the disk reads since the last call. */
  #takeDiskReads(): number {
    const before = this.#diskReads;
    this.#diskReads = this.#countDiskReads();
    return this.#diskReads - before;
  }

  async *#confinePages(caller: Caller, pages: AsyncIterable<Row[]>): AsyncGenerator<Row[]> {
    const iterator = pages[Symbol.asyncIterator]();
    const next = () => this.#run(caller, () => iterator.next());
    try {
      for (let page = await next(); !page.done; page = await next()) yield page.value;
    } finally {
      await iterator.return?.();
    }
  }

  async #run<T>(caller: Caller, read: () => Promise<T>): Promise<T> {
    if (this.#busy < this.#maxBusy) this.#busy += 1;
    else await this.#waitForThread(caller);
    try {
      return await read();
    } finally {
      this.#passThreadOn();
    }
  }

  #waitForThread(caller: Caller): Promise<void> {
    const waiter = Promise.withResolvers<void>();
    if (caller.waiters.push(waiter) === 1) {
      this.#callers.push(caller);
      caller.stopListening = caller.request.onEnd((error) => {
        this.#callers.splice(this.#callers.indexOf(caller), 1);
        for (const { reject } of caller.waiters.splice(0)) reject(error);
      });
    }
    return waiter.promise;
  }

  #passThreadOn(): void {
    const caller = this.#callers.shift();
    if (caller === undefined) {
      this.#busy -= 1;
      return;
    }
    caller.waiters.shift()!.resolve();
    if (caller.waiters.length > 0) this.#callers.push(caller);
    else caller.stopListening?.();
  }
}

function twoThirdsOf(threads: number): number {
  return Math.round((2 * threads) / 3);
}
