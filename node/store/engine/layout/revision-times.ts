/**
 * Maps revisions to the leader's wall-clock time, with one row (RocksDB key-value pair) per `NoteTime` command in log
 * order. Each row also stores its entry's monotonic timestamp (`timeMs`). The wall-clock time of a later entry follows
 * from the difference between the timestamps, even on a member that starts from a snapshot.
 */
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { keyAfter } from '../../keys/key-range.ts';
import type { EngineOperation, EngineReader, Row } from '../engine.ts';
import { revisionOfTime, timeKey, timesThrough } from './row-keys.ts';

export type RecordedTime = { readonly revision: number; readonly timeMs: number; readonly wallMs: number };

/** The precision of the mapping from times to revisions, as documented in docs/reference/http-api.md. */
export const SAMPLING_INTERVAL_MS = 10_000;

const PAGE_ROWS = 1000;

/**
 * @param index the entry's index, which is part of the row key because several entries can record a time at the same
 * revision
 */
export function putRecordedTime(index: number, { revision, timeMs, wallMs }: RecordedTime): EngineOperation {
  const writer = new ByteWriter(16);
  writer.varint(timeMs);
  writer.varint(wallMs);
  return { kind: 'Put', key: timeKey(revision, index), value: writer.finish() };
}

export async function* recordedTimes(reader: EngineReader): AsyncGenerator<RecordedTime, void, void> {
  let { from, to } = timesThrough(Number.MAX_SAFE_INTEGER - 1);
  for (;;) {
    const rows = await reader.scan({ from, to }, { limit: PAGE_ROWS, hasSmallValues: true });
    yield* rows.map(recordedTimeOf);
    if (rows.length < PAGE_ROWS) return;
    from = keyAfter(rows.at(-1)!.key);
  }
}

export async function newestRecordedTime(reader: EngineReader): Promise<RecordedTime | null> {
  const rows = await reader.scan(timesThrough(Number.MAX_SAFE_INTEGER - 1), { limit: 1, reverse: true });
  return rows.map(recordedTimeOf)[0] ?? null;
}

/** The first time recorded at or after a revision, or null if there is none. */
export async function firstRecordedSince(reader: EngineReader, revision: number): Promise<RecordedTime | null> {
  const { to } = timesThrough(Number.MAX_SAFE_INTEGER - 1);
  const rows = await reader.scan({ from: timeKey(revision, 0), to }, { limit: 1, hasSmallValues: true });
  return rows.map(recordedTimeOf)[0] ?? null;
}

/**
 * Deletes the times up to a compacted revision, except the newest, which still applies if nothing was written since.
 */
export async function forgetTimes(reader: EngineReader, revision: number): Promise<EngineOperation[]> {
  const range = timesThrough(revision);
  const [newest] = await reader.scan(range, { limit: 1, reverse: true });
  return newest === undefined ? [] : [{ kind: 'DeleteRange', from: range.from, to: newest.key }];
}

function recordedTimeOf({ key, value }: Row): RecordedTime {
  const fields = new ByteReader(value);
  return { revision: revisionOfTime(key), timeMs: fields.varint(), wallMs: fields.varint() };
}
