/**
 * Lets every connection write once in a turn of the event loop, when everything that came in that turn was taken: that
 * is one system call for each.
 */

export type Flushable = { flush(): void };

export class FlushScheduler {
  #waiting: Flushable[] = [];

  /** Has `flush` called at the end of this turn. To be called once in a turn for each connection. */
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
