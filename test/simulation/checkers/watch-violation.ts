/** Checks a watch batch against the model. */
import type { WatchBatch, WatchedEvent, WatchOptions } from '../../../node/store/types.ts';
import { describeItem, describeKeyValue } from './expected-responses.ts';
import { isIn, latin, type ModelEvent, type ModelStore } from './model-store.ts';

/** Watch options without the start revision. The client resumes after the last revision that it saw. */
export type WatchSelector = Omit<WatchOptions, 'startRevision'>;

/** @param after the revision through which the watch has delivered all events */
export function watchViolation(
  model: ModelStore,
  watched: WatchSelector,
  after: number,
  batch: WatchBatch,
): string | null {
  const isWatched = ({ key, item }: ModelEvent): boolean =>
    isIn(watched, key) && !(item === null ? watched.skipDeletes : watched.skipPuts);
  for (const event of model.eventsBetween(after, batch.revision)) {
    if (isWatched(event)) return `a watch skipped revision ${event.revision}, between ${after} and ${batch.revision}`;
  }
  if (batch.revision <= after) return null;
  const events = model.events(batch.revision).filter(isWatched);
  const expected = events.map(({ key, item }) => (item === null ? `-${key}` : describeItem(key, item)));
  const actual = batch.events.map(({ kind, item }) =>
    kind === 'Delete' ? `-${latin(item.key)}` : describeKeyValue(item),
  );
  if (expected.join() !== actual.join())
    return `a watch reported [${actual}] for revision ${batch.revision}, expected [${expected}]`;
  return watched.returnPrevious ? previousViolation(model, batch) : null;
}

function previousViolation(model: ModelStore, { revision, events }: WatchBatch): string | null {
  // The previous value must be available until the preceding revision is compacted.
  const mayBeAbsent = revision - 1 < model.compactedRevision;
  const violation = ({ kind, item, previous }: WatchedEvent): string | null => {
    const key = latin(item.key);
    const put = kind === 'Delete' ? model.events(revision).find((event) => event.key === key)?.item : null;
    const before = put ?? model.at(key, revision - 1);
    const expected = before === null ? null : describeItem(key, before);
    const actual = previous === null ? null : describeKeyValue(previous);
    return actual === expected || (actual === null && mayBeAbsent)
      ? null
      : `a watch reported that ${key} was ${actual} before revision ${revision}, expected ${expected}`;
  };
  return events.map(violation).find((found) => found !== null) ?? null;
}
