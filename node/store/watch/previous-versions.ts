/** Looks up the previous versions for a batch of events. The versions can be large even if the events are small. */
import type { History } from '../rows/history.ts';
import type { WatchBatch } from '../types.ts';
import type { QueuedBatch } from './queued-batch.ts';

/** The initial and maximum number of versions per read. Their sizes are not known in advance. */
const FIRST_VERSIONS = 16;
const MOST_VERSIONS = 128;

/**
 * @param maxBytes the total size of previous versions at which the batch ends
 * @returns the batch, and the remainder that did not fit
 */
export async function withPreviousVersions(
  queued: QueuedBatch,
  store: { readonly history: History; readonly isHeld: boolean },
  maxBytes: number,
): Promise<{ readonly batch: WatchBatch; readonly rest: QueuedBatch | null }> {
  const { batch, absent } = queued;
  const events = [...batch.events];
  let looked = 0;
  // Stop if a snapshot starts to replace the store between two reads, because the store can no longer be read.
  let count = FIRST_VERSIONS;
  for (let bytes = 0; looked < absent.length && bytes < maxBytes && !store.isHeld; ) {
    const wanted = absent.slice(looked, looked + count);
    const versions = await store.history.items(wanted.map(({ position }) => position));
    for (const [n, previous] of versions.entries()) {
      const { at } = wanted[n]!;
      events[at] = { ...events[at]!, previous };
      bytes += previous?.value.length ?? 0;
    }
    looked += wanted.length;
    count = Math.min(count * 2, MOST_VERSIONS);
  }
  const next = absent[looked];
  if (next === undefined) return { batch: { ...batch, events }, rest: null };
  return { batch: { ...batch, events: events.slice(0, next.at), isContinued: true }, rest: queued.from(next.at) };
}
