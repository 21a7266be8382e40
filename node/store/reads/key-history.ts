/** What was done to a key, by whom and when: newest first and some at a time, as far as history goes back. */
import type { EngineReader } from '../engine.ts';
import type { Applied } from '../rows/meta.ts';
import { firstRecordedSince, newestRecordedTime } from '../rows/revision-times.ts';
import { currentKey, historyKey, indexRangeOfKey, revisionOfIndex } from '../rows/row-keys.ts';
import {
  decodeAuthorship,
  decodeCurrent,
  decodeEvent,
  decodeIndex,
  type Position,
  type StoredEvent,
} from '../rows/row-values.ts';
import type { Authorship, KeyEvent } from '../types.ts';

export type HistoryPage = {
  /** Where an earlier page has ended; null begins with the newest change. */
  readonly from: Position | null;
  readonly limit: number;
  /** The page ends after the change with which its values reach this many bytes. */
  readonly maxBytes: number;
};

export type KeyHistory = {
  /** The store's revision when the page was read. */
  readonly revision: number;
  readonly changes: readonly KeyChange[];
  /** Where the next page begins; null where there is nothing before. */
  readonly next: Position | null;
};

export type KeyChange = KeyEvent & {
  /** Null where nobody is known. */
  readonly user: Authorship['user'];
  /** Whether it was the end of a lease that deleted the key. */
  readonly isLeaseEnd: boolean;
  readonly time: ChangeTime | null;
};

export type ChangeTime = {
  readonly wallMs: number;
  /** Whether all that is known is that it was before that time, maybe long before. */
  readonly isLatest: boolean;
};

type Reached = Pick<Applied, 'revision' | 'compactedRevision' | 'timeMs'>;

export async function readHistory(
  reader: EngineReader,
  key: Buffer,
  { from, limit, maxBytes }: HistoryPage,
  reached: Reached,
): Promise<KeyHistory> {
  const { revision, compactedRevision } = reached;
  const changes: KeyChange[] = [];
  let bytes = 0;
  let at = from ?? (await currentOf(reader, key)) ?? (await lastDelete(reader, key, revision));
  while (at !== null && changes.length < limit && bytes < maxBytes) {
    const row = await reader.get(historyKey(at.revision, at.sub));
    const event = row && decodeEvent(at, row);
    // The place may be made up, by somebody who has no right to the key that is there.
    if (event === null || !event.item.key.equals(key)) return { revision, changes, next: null };
    // What is compacted has its rows for some time, on each member for another. Only the version that was there then stays.
    const isCompacted = at.revision <= compactedRevision;
    if (isCompacted && event.kind === 'Delete') return { revision, changes, next: null };
    changes.push(await changeOf(reader, event, decodeAuthorship(row!), reached));
    bytes += event.item.value.length;
    at = isCompacted ? null : (event.previous ?? (await lastDelete(reader, key, at.revision - 1)));
  }
  return { revision, changes, next: at };
}

/** How much memory an answer holds. */
export function historyBytes({ changes }: KeyHistory): number {
  return changes.reduce((bytes, { item }) => bytes + item.key.length + item.value.length, 0);
}

/** The event with what is known of who made it, and when. */
export async function changeOf(
  reader: EngineReader,
  { kind, item }: StoredEvent,
  authorship: Authorship | null,
  reached: Reached,
): Promise<KeyChange> {
  const time =
    authorship === null || authorship.wallMs === null
      ? await timeOf(reader, item.modRevision, reached)
      : { wallMs: authorship.wallMs, isLatest: false };
  return { kind, item, user: authorship?.user ?? null, isLeaseEnd: authorship?.user === null, time };
}

/** While something is written, times are noted every few seconds: so a revision was written shortly before the next of them. */
async function timeOf(reader: EngineReader, revision: number, reached: Reached): Promise<ChangeTime | null> {
  const next = await firstRecordedSince(reader, revision);
  // Of compacted history only the last time is left.
  if (next !== null) return { wallMs: next.wallMs, isLatest: revision <= reached.compactedRevision };
  const last = await newestRecordedTime(reader);
  return last && { wallMs: last.wallMs + reached.timeMs - last.timeMs, isLatest: false };
}

async function currentOf(reader: EngineReader, key: Buffer): Promise<Position | null> {
  const row = await reader.get(currentKey(key));
  if (row === null) return null;
  const { modRevision, sub } = decodeCurrent(key, row);
  return { revision: modRevision, sub };
}

/** The last delete of a key at or below a revision, where nothing has put it since: no later event leads there. */
async function lastDelete(reader: EngineReader, key: Buffer, revision: number): Promise<Position | null> {
  const [row] = await reader.scan(indexRangeOfKey(key, revision), { limit: 1 });
  return row === undefined ? null : { revision: revisionOfIndex(row.key), sub: decodeIndex(row.value).sub };
}
