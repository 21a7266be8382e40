/** Reads the changes to a range of keys, newest first. No index serves a range, so a page scans a slice of all changes. */
import type { EngineReader } from '../engine/engine.ts';
import type { Applied } from '../engine/layout/meta.ts';
import { historyKey, positionOfHistory } from '../engine/layout/row-keys.ts';
import { decodeAuthorship, decodeEvent, type Position } from '../engine/layout/row-values.ts';
import { includes } from '../keys/key-range.ts';
import type { Keys } from '../keys/types.ts';
import { changeOf, type HistoryPage, type KeyChange, type KeyHistory } from './key-history.ts';

export type RangeHistoryPage = HistoryPage & {
  /** Inclusive bounds. */
  readonly minRevision: number;
  readonly maxRevision: number;
};

const SCANNED_ROWS = 1000;

/** A page can be empty although a later one is not. */
export async function readRangeHistory(
  reader: EngineReader,
  keys: Keys,
  page: RangeHistoryPage,
  applied: Pick<Applied, 'revision' | 'compactedRevision' | 'timeMs'>,
): Promise<KeyHistory> {
  const { revision, compactedRevision } = applied;
  const { limit, maxBytes, minRevision } = page;
  const end = endOf(page, revision);
  const range = {
    // Each member erases compacted history at its own pace.
    from: historyKey(Math.max(minRevision, compactedRevision + 1), 0),
    to: historyKey(end.revision, end.sub),
  };
  const changes: KeyChange[] = [];
  if (Buffer.compare(range.from, range.to) >= 0) return { revision, changes, next: null };
  let next: KeyHistory['next'] = null;
  for (const row of await reader.scan(range, { limit: SCANNED_ROWS, maxBytes, reverse: true })) {
    next = positionOfHistory(row.key);
    const event = decodeEvent(next, row.value);
    if (includes(keys, event.item.key))
      changes.push(await changeOf(reader, event, decodeAuthorship(row.value), applied, changes.at(-1)));
    if (changes.length === limit) break;
  }
  return { revision, changes, next };
}

/** An empty page, whose successor has the changes of the requested one. */
export function postponedPage(page: RangeHistoryPage, { revision }: Pick<Applied, 'revision'>): KeyHistory {
  return { revision, changes: [], next: endOf(page, revision) };
}

/** The position after the page's newest change. */
function endOf({ from, maxRevision }: RangeHistoryPage, revision: number): Position {
  return from ?? { revision: Math.min(maxRevision, revision) + 1, sub: 0 };
}
