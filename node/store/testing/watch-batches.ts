/** Waits for a watch's batches. */
import type { Watch, WatchBatch } from '../types.ts';

/** Yields the batches, and closes the watch when the loop is left. */
export async function* batchesOf(watch: Watch): AsyncGenerator<WatchBatch, void, undefined> {
  try {
    for (let batch = await nextOf(watch); batch !== null; batch = await nextOf(watch)) yield batch;
  } finally {
    watch.close();
  }
}

/** The next batch, synchronously if one is ready, or null after the last. */
export function nextOf(watch: Pick<Watch, 'poll'>): WatchBatch | null | Promise<WatchBatch | null> {
  const ready = Promise.withResolvers<void>();
  const batch = watch.poll(ready.resolve);
  return batch === undefined ? ready.promise.then(() => nextOf(watch)) : batch;
}
