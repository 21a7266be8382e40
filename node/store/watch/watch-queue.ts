/** The undelivered batches of one watch. */
import { QueuedBatch } from './queued-batch.ts';

/** Far below the 4 MiB that gRPC clients accept by default, because previous values may still be added. */
const MAX_MERGED_BYTES = 128 << 10;

export class WatchQueue {
  sizeBytes = 0;
  memoryBytes = 0;
  #batches: QueuedBatch[] = [];

  get head(): QueuedBatch | undefined {
    return this.#batches[0];
  }

  push(batch: QueuedBatch): void {
    // A new progress mark replaces the previous one, so that unread marks do not accumulate.
    if (batch.isMark && this.#batches.at(-1)?.isMark) this.#batches.pop();
    this.#batches.push(batch);
    this.#count(batch, 1);
  }

  unshift(batch: QueuedBatch): void {
    this.#batches.unshift(batch);
    this.#count(batch, 1);
  }

  /** @param mayMerge whether consecutive revisions that were queued while catching up become one batch */
  shift(mayMerge: boolean): QueuedBatch | undefined {
    const count = mayMerge ? this.#mergeableCount() : 0;
    const batch =
      count > 1
        ? new QueuedBatch(this.#batches.splice(0, count).flatMap(({ events }) => events))
        : this.#batches.shift();
    if (batch !== undefined) this.#count(batch, -1);
    return batch;
  }

  /** Returns the memory that the batches held. */
  clear(): number {
    const { memoryBytes } = this;
    this.#batches = [];
    this.sizeBytes = 0;
    this.memoryBytes = 0;
    return memoryBytes;
  }

  #mergeableCount(): number {
    let count = 0;
    let bytes = 0;
    for (const { isPast, isContinued, sizeBytes } of this.#batches) {
      bytes += sizeBytes;
      if (!isPast || isContinued || bytes > MAX_MERGED_BYTES) break;
      count += 1;
    }
    return count;
  }

  #count(batch: QueuedBatch, sign: 1 | -1): void {
    this.sizeBytes += sign * batch.sizeBytes;
    this.memoryBytes += sign * batch.memoryBytes;
  }
}
