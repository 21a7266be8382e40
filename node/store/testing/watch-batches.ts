import type { Watch, WatchBatch } from '../types.ts';
import { nextBatch } from '../watch/next-batch.ts';

/** Yields the batches, and closes the watch when the loop is left. */
export async function* batchesOf(watch: Watch): AsyncGenerator<WatchBatch, void, undefined> {
  try {
    for (let batch = await nextBatch(watch); batch !== null; batch = await nextBatch(watch)) yield batch;
  } finally {
    watch.close();
  }
}
