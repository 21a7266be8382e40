/**
 * Finds the events of a few keys since a revision. It takes only a few reads by key, however many other keys were
 * written. All deletes are indexed, and each event points to the previous version of its key (indexed-events.ts).
 */
import type { EngineReader, Row } from '../engine/engine.ts';
import {
  currentKey,
  currentRange,
  historyKey,
  indexRange,
  indexRangeOfKeyAfter,
  keyOfCurrent,
  revisionOfIndex,
} from '../engine/layout/row-keys.ts';
import {
  decodeCurrent,
  decodeEvent,
  decodeIndex,
  type Position,
  type StoredEvent,
} from '../engine/layout/row-values.ts';
import type { Keys } from '../keys/types.ts';

/** Limits each of two scans: of the keys' newest versions, and of their index entries (row-keys.ts). */
const MAX_ROWS = 200;
/** Kept small, because each put can have a value of the maximum size. Deletes have no value. */
const MAX_PUTS = 4;

/**
 * @param reader a snapshot
 * @param revision the first revision to return events for
 * @returns the events in order, or null if that would take more than a few rows
 */
export async function eventsOfKeys(reader: EngineReader, keys: Keys, revision: number): Promise<StoredEvent[] | null> {
  const current = await currentRows(reader, keys);
  if (current.length > MAX_ROWS) return null;
  const newest = current.map(({ key, value }) => decodeCurrent(keyOfCurrent(key), value));
  const keyExists = keys.rangeEnd === null && newest.length === 1;
  if (keyExists && newest[0]!.modRevision < revision) return [];
  const range = keys.rangeEnd === null ? indexRangeOfKeyAfter(keys.key, revision - 1) : indexRange(keys);
  const indexed = await reader.scan(range, { limit: MAX_ROWS });
  if (indexed.length === MAX_ROWS) return null;
  const puts: Position[] = newest.map(({ modRevision, sub }) => ({ revision: modRevision, sub }));
  const deletes = indexed.flatMap(({ key, value }): Position[] => {
    const { isDelete, sub } = decodeIndex(value);
    return isDelete && revisionOfIndex(key) >= revision ? [{ revision: revisionOfIndex(key), sub }] : [];
  });
  return eventsBefore(reader, [...puts, ...deletes], revision, MAX_PUTS + deletes.length);
}

async function currentRows(reader: EngineReader, { key, rangeEnd }: Keys): Promise<readonly Row[]> {
  if (rangeEnd !== null) return reader.scan(currentRange({ key, rangeEnd }), { limit: MAX_ROWS + 1 });
  const row = await reader.get(currentKey(key));
  return row === null ? [] : [{ key: currentKey(key), value: row }];
}

/** The events at these positions and their predecessors. Null if there are too many or some are compacted. */
async function eventsBefore(
  reader: EngineReader,
  ends: readonly Position[],
  revision: number,
  maxEvents: number,
): Promise<StoredEvent[] | null> {
  const events: StoredEvent[] = [];
  const isWanted = (at: Position): boolean => at.revision >= revision;
  for (let open = ends.filter(isWanted); open.length > 0;) {
    if (events.length + open.length > maxEvents) return null;
    const rows = await reader.getMany(open.map((at) => historyKey(at.revision, at.sub)));
    const found = rows.flatMap((row, n) => (row === null ? [] : [decodeEvent(open[n]!, row)]));
    if (found.length < open.length) return null;
    events.push(...found);
    open = found.flatMap(({ previous }) => (previous !== null && isWanted(previous) ? [previous] : []));
  }
  return events.sort((a, b) => a.item.modRevision - b.item.modRevision || a.sub - b.sub);
}
