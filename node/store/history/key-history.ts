/** Reads the changes to a key with their authors and times: newest first, paginated, as far back as history goes. */

import type { Authorship } from '../commands/types.ts';
import type { EngineReader } from '../engine/engine.ts';
import type { Applied } from '../engine/layout/meta.ts';
import { firstRecordedSince, newestRecordedTime } from '../engine/layout/revision-times.ts';
import { currentKey, historyKey, indexRangeOfKey, revisionOfIndex } from '../engine/layout/row-keys.ts';
import {
  decodeAuthorship,
  decodeCurrent,
  decodeEvent,
  decodeIndex,
  type Position,
  type StoredEvent,
} from '../engine/layout/row-values.ts';
import type { KeyEvent } from '../keys/types.ts';

export type HistoryPage = {
  /** The position at which the previous page ended, or null to start at the newest change. */
  readonly from: Position | null;
  readonly limit: number;
  /** The page ends after the change that brings the size of its values to this many bytes. */
  readonly maxBytes: number;
};

export type KeyHistory = {
  /** The store's revision when the page was read. */
  readonly revision: number;
  readonly changes: readonly KeyChange[];
  /** Where the next page starts, or null if there are no earlier changes. */
  readonly next: Position | null;
};

export type KeyChange = KeyEvent & {
  /** Null if the author is unknown. */
  readonly user: Authorship['user'];
  /** Whether the key was deleted because its lease ended. */
  readonly isLeaseEnd: boolean;
  readonly time: ChangeTime | null;
};

export type ChangeTime = {
  readonly wallMs: number;
  /** Whether the time is only an upper bound. The change may have happened much earlier. */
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
    // The client may have forged the position to read a key for which it has no permission.
    if (event === null || !event.item.key.equals(key)) return { revision, changes, next: null };
    // Each member erases compacted history at its own pace. So that all members return the same result, stop at the
    // version that was current at the compaction.
    const isCompacted = at.revision <= compactedRevision;
    if (isCompacted && event.kind === 'Delete') return { revision, changes, next: null };
    changes.push(await changeOf(reader, event, decodeAuthorship(row!), reached));
    bytes += event.item.value.length;
    at = isCompacted ? null : (event.previous ?? (await lastDelete(reader, key, at.revision - 1)));
  }
  return { revision, changes, next: at };
}

/** The size of the keys and values in a result. */
export function historyBytes({ changes }: KeyHistory): number {
  return changes.reduce((bytes, { item }) => bytes + item.key.length + item.value.length, 0);
}

/** Adds the author and time, if known, to an event. */
export async function changeOf(
  reader: EngineReader,
  { kind, item }: StoredEvent,
  authorship: Authorship | null,
  reached: Reached,
  previous?: KeyChange,
): Promise<KeyChange> {
  let time: ChangeTime | null;
  if (authorship !== null && authorship.wallMs !== null) time = { wallMs: authorship.wallMs, isLatest: false };
  // An estimate costs a read, and a transaction can have many changes.
  else if (previous?.item.modRevision === item.modRevision) time = previous.time;
  else time = await timeOf(reader, item.modRevision, reached);
  return { kind, item, user: authorship?.user ?? null, isLeaseEnd: authorship?.user === null, time };
}

/**
 * Estimates when a revision was written. While there are writes, the leader records its time every few seconds, so the
 * revision was written shortly before the next recorded time.
 */
async function timeOf(reader: EngineReader, revision: number, reached: Reached): Promise<ChangeTime | null> {
  const next = await firstRecordedSince(reader, revision);
  // Compaction deletes all earlier recorded times except the last. For a compacted revision, the next remaining time is
  // therefore only an upper bound.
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

/**
 * Finds a key's last delete at or before a revision at which the key did not exist. This needs the index, because a put
 * that recreates a key does not point to the earlier delete.
 */
async function lastDelete(reader: EngineReader, key: Buffer, revision: number): Promise<Position | null> {
  const [row] = await reader.scan(indexRangeOfKey(key, revision), { limit: 1 });
  return row === undefined ? null : { revision: revisionOfIndex(row.key), sub: decodeIndex(row.value).sub };
}
