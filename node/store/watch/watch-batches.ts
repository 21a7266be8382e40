/** Adapts a watch to `for await`. */
import type { Watch, WatchBatch } from '../types.ts';

/** Yields the batches, and closes the watch when the loop is left. */
export async function* batchesOf(watch: Pick<Watch, 'next' | 'close'>): AsyncGenerator<WatchBatch, void, undefined> {
  try {
    for (let batch = await watch.next(); batch !== null; batch = await watch.next()) yield batch;
  } finally {
    watch.close();
  }
}
