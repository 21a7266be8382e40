/**
 * An upper bound on the size of a result that is stored under an idempotency key, which decides how many of them one
 * round trip may read. The results from before the store was opened are bounded only by their total.
 */
import type { AppliedBatch } from '../../engine/applied-batch.ts';
import type { ResultWindow } from './idempotency.ts';

export class LargestResult {
  #generation: number;
  #currentBytes: number;
  #previousBytes: number;

  constructor({ generation, storedResults: [current, previous] }: ResultWindow) {
    this.#generation = generation;
    this.#currentBytes = current.sizeBytes;
    this.#previousBytes = previous.sizeBytes;
  }

  get bytes(): number {
    return Math.max(this.#currentBytes, this.#previousBytes);
  }

  applied({ meta, storedResults }: AppliedBatch): void {
    const { generation } = meta.applied;
    if (generation !== this.#generation) {
      this.#previousBytes = generation === this.#generation + 1 ? this.#currentBytes : 0;
      this.#currentBytes = 0;
      this.#generation = generation;
    }
    for (const { length } of storedResults.values()) this.#currentBytes = Math.max(this.#currentBytes, length);
  }
}
