/**
 * Flushes each connection once per event loop iteration, after all input is processed, to make one system call per
 * connection.
 */

export type Flushable = { flush(): void };

export class FlushScheduler {
  #waiting: Flushable[] = [];

  /** Calls `flush` at the end of this iteration. Call it at most once per iteration for each connection. */
  schedule(one: Flushable): void {
    this.#waiting.push(one);
    if (this.#waiting.length === 1) setImmediate(this.#end);
  }

  readonly #end = (): void => {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const one of waiting) one.flush();
  };
}
