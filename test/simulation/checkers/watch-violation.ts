/** What is wrong with a batch of a watch, by the model. */
import type { WatchBatch, WatchedEvent, WatchOptions } from '../../../node/store/types.ts';
import { describeItem, describeKeyValue } from './expected-responses.ts';
import { isIn, latin, type ModelEvent, type ModelStore } from './model-store.ts';

/** A watch's options without its start: its client goes on after what it has seen. */
export type Watched = Omit<WatchOptions, 'startRevision'>;

/** @param after the revision through which the watch had told everything */
export function watchViolation(model: ModelStore, watched: Watched, after: number, batch: WatchBatch): string | null {
  const isWatched = ({ key, item }: ModelEvent): boolean =>
    isIn(watched, key) && !(item === null ? watched.skipDeletes : watched.skipPuts);
  for (const event of model.eventsBetween(after, batch.revision)) {
    if (isWatched(event)) return `a watch left out revision ${event.revision}, between ${after} and ${batch.revision}`;
  }
  if (batch.revision <= after) return null;
  const events = model.events(batch.revision).filter(isWatched);
  const expected = events.map(({ key, item }) => (item === null ? `-${key}` : describeItem(key, item)));
  const actual = batch.events.map(({ kind, item }) =>
    kind === 'Delete' ? `-${latin(item.key)}` : describeKeyValue(item),
  );
  if (expected.join() !== actual.join())
    return `a watch said [${actual}] of revision ${batch.revision}, true is [${expected}]`;
  return watched.returnPrevious ? previousViolation(model, batch) : null;
}

function previousViolation(model: ModelStore, { revision, events }: WatchBatch): string | null {
  // Until the revision before is compacted, it can be told what it held.
  const mayBeAbsent = revision - 1 < model.compactedRevision;
  const violation = ({ item, previous }: WatchedEvent): string | null => {
    const key = latin(item.key);
    const before = model.at(key, revision - 1);
    const expected = before === null ? null : describeItem(key, before);
    const actual = previous === null ? null : describeKeyValue(previous);
    return actual === expected || (actual === null && mayBeAbsent)
      ? null
      : `a watch said that ${key} was ${actual} before revision ${revision}, true is ${expected}`;
  };
  return events.map(violation).find((found) => found !== null) ?? null;
}
