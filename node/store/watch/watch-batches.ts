/** Helps to consume a watch's batches. */
import type { Watch, WatchBatch } from '../types.ts';
import { dataBytesOf } from './queued-batch.ts';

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

/** The CPU time for sending a batch, as a number of small events. */
export function deliveryCostOf({ events }: WatchBatch): number {
  let bytes = 0;
  for (const { item, previous } of events) bytes += dataBytesOf(item) + (previous === null ? 0 : dataBytesOf(previous));
  return Math.max(1, events.length) + (bytes >> 10);
}
