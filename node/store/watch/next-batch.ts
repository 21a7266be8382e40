import type { Watch, WatchBatch } from '../commands/types.ts';

/** Polls until the watch has a batch, or returns null after the last. For a consumer of a single watch. */
export function nextBatch(watch: Pick<Watch, 'poll'>): WatchBatch | null | Promise<WatchBatch | null> {
  const ready = Promise.withResolvers<void>();
  const batch = watch.poll(ready.resolve);
  return batch === undefined ? ready.promise.then(() => nextBatch(watch)) : batch;
}
