/**
 * Rows (RocksDB key-value pairs) that are written before their entry is applied. An entry can delete millions of keys.
 * Their delete events would not fit in memory, so the events are written to the engine in chunks while the entry
 * executes. Readers do not see them, because they belong to the transaction of the entry's batch (isolated-engine.ts).
 *
 * A chunk of deletes also removes the current rows of its keys, and may detach them from their leases. A crash before the
 * entry is applied must not leave these changes behind. The chunks therefore include a marker row with the affected key
 * range, and the entry's own batch deletes the marker. A store that finds the marker at startup rolls back the chunks,
 * and applies the entry again from the log.
 *
 * Earlier releases lack this rollback, and would keep the detached keys after their lease ends. A metadata version
 * stops them from opening such a store (meta.ts).
 */

import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { keyAfter } from '../../keys/key-range.ts';
import type { Engine, EngineOperation, EngineReader } from '../engine.ts';
import { appliedRowKey, decodeApplied, isRemovalInProgress, putApplied } from '../layout/meta.ts';
import { attachmentKey, currentKey, historyKey, indexKey, metaKey, positionOfHistory } from '../layout/row-keys.ts';
import { decodeEvent, encodeCurrent, type StoredEvent, toVersion } from '../layout/row-values.ts';
import { CurrentSource } from '../sources/row-source.ts';
import { readRangeTombstones } from './tombstone-rows.ts';

/** The keys from `first` through `last` may have rows at `revision`, which the store has not reached. */
export type PrewrittenRows = { readonly revision: number; readonly first: Buffer; readonly last: Buffer };

/** What a chunk of rows does. Only a rollback of deletes must restore current rows. */
export type PrewriteKind = 'Puts' | 'Deletes';

const ROW = metaKey('ahead');
const PAGE_ROWS = 1000;
const PAGE_BYTES = 1 << 20;
/** Kept small, because each event could have a value of the maximum size. */
const ROWS_PER_LOOKUP = 32;

export const forgetPrewrittenRows: EngineOperation = { kind: 'Delete', key: ROW };

export function putPrewrittenRows({ revision, first, last }: PrewrittenRows): EngineOperation {
  const writer = new ByteWriter(24 + first.length + last.length);
  writer.varint(revision);
  writer.bytes(first);
  writer.raw(last);
  return { kind: 'Put', key: ROW, value: writer.finish() };
}

async function restoreDeletedKeys(engine: Engine, revision: number): Promise<void> {
  for await (const events of eventsAt(engine, revision)) {
    const positions = events.map(({ previous }) => previous!);
    const rows = await engine.getMany(positions.map((at) => historyKey(at.revision, at.sub)));
    const versions = positions.map((at, n) => toVersion(decodeEvent(at, rows[n]!)));
    await engine.write(
      versions.map((version) => ({ kind: 'Put', key: currentKey(version.key), value: encodeCurrent(version) })),
    );
  }
}

async function* eventsAt(engine: EngineReader, revision: number): AsyncGenerator<StoredEvent[]> {
  const range = { from: historyKey(revision, 0), to: historyKey(revision + 1, 0) };
  const options = { pageRows: ROWS_PER_LOOKUP, pageBytes: PAGE_BYTES, hasSmallValues: true };
  for await (const rows of engine.pages(range, options)) {
    yield rows.map(({ key, value }) => decodeEvent(positionOfHistory(key), value));
  }
}

/** Rolls back any prewritten rows. Call before anything else reads the engine. */
export async function undoPrewrittenRows(engine: Engine): Promise<void> {
  const row = await engine.get(ROW);
  if (row === null) return;
  const reader = new ByteReader(row);
  const revision = reader.varint();
  const keys = { key: reader.bytes(), rangeEnd: keyAfter(reader.rest()) };
  if (await isRemovalInProgress(engine)) await restoreDeletedKeys(engine, revision);
  // Skip keys that an earlier range delete has deleted but not yet removed. They may already be detached from their
  // leases, and must not be attached again.
  const tombstoned = (await readRangeTombstones(engine)).keys;
  const current = new CurrentSource(engine, 0, [], null, tombstoned);
  for await (const page of current.pages(keys, { descending: false, pageRows: PAGE_ROWS })) {
    const operations: EngineOperation[] = [];
    for (const { key, lease } of page) {
      operations.push({ kind: 'Delete', key: indexKey(key, revision) });
      if (lease !== 0n) operations.push({ kind: 'Put', key: attachmentKey(lease, key), value: Buffer.alloc(0) });
    }
    await engine.write(operations);
  }
  const history = { from: historyKey(revision, 0), to: historyKey(revision + 1, 0) };
  const applied = decodeApplied((await engine.get(appliedRowKey))!);
  const own = putApplied(applied, !tombstoned.isEmpty);
  await engine.write([{ kind: 'DeleteRange', ...history }, forgetPrewrittenRows, own]);
}
