/** Latencies in milliseconds. Node's histogram holds only positive integers, so it gets microseconds. */
import { createHistogram } from 'node:perf_hooks';

export class Latencies {
  readonly #microseconds = createHistogram();

  add(milliseconds: number): void {
    this.#microseconds.record(Math.max(1, Math.round(milliseconds * 1000)));
  }

  get count(): number {
    return this.#microseconds.count;
  }

  /** @param fraction the percentile, such as 0.99 */
  percentileMs(fraction: number): number {
    return this.#microseconds.percentile(fraction * 100) / 1000;
  }
}
