/** Helps to consume a watch's batches. */
import type { Watch, WatchBatch } from '../types.ts';

/** Yields the batches, and closes the watch when the loop is left. */
export async function* batchesOf(watch: Pick<Watch, 'next' | 'close'>): AsyncGenerator<WatchBatch, void, undefined> {
  try {
    for (let batch = await watch.next(); batch !== null; batch = await watch.next()) yield batch;
  } finally {
    watch.close();
  }
}

/** Implements `Watch.next`. */
export function nextOf(watch: Pick<Watch, 'poll'>): ReturnType<Watch['next']> {
  const ready = Promise.withResolvers<void>();
  const batch = watch.poll(ready.resolve);
  return batch === undefined ? ready.promise.then(() => nextOf(watch)) : batch;
}
