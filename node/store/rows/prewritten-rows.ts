/**
 * Rows that are written before the entry they belong to is applied. An entry may delete millions of keys: their events
 * would not fit into memory, so they go to the engine in pieces while the entry is carried out. Nobody reads them yet,
 * because they are of a revision that the store has not reached.
 *
 * A crash in between leaves them there, and attachments to leases are already gone. So the first piece brings a row that
 * tells which keys may be concerned, the batch that makes everything visible takes it away, and a store that finds it on
 * opening undoes the pieces. The log then has the entry carried out from its beginning. Earlier releases know nothing of that, and
 * would leave keys whose lease has ended: so they refuse the state meanwhile (meta.ts).
 */
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import type { Engine, EngineOperation } from '../engine.ts';
import { keyAfter } from '../key-range.ts';
import { KeyRanges } from '../key-ranges.ts';
import { appliedRowKey, decodeApplied, putApplied } from './meta.ts';
import { readRangeTombstones } from './range-tombstones.ts';
import { attachmentKey, historyKey, indexKey, metaKey } from './row-keys.ts';
import { CurrentSource } from './row-source.ts';

/** The keys from `first` through `last` may have rows of `revision`, which the store has not reached. */
export type PrewrittenRows = { readonly revision: number; readonly first: Buffer; readonly last: Buffer };

const ROW = metaKey('ahead');
const PAGE_ROWS = 1000;

export const forgetPrewrittenRows: EngineOperation = { kind: 'Delete', key: ROW };

export function putPrewrittenRows({ revision, first, last }: PrewrittenRows): EngineOperation {
  const writer = new ByteWriter(24 + first.length + last.length);
  writer.varint(revision);
  writer.bytes(first);
  writer.raw(last);
  return { kind: 'Put', key: ROW, value: writer.finish() };
}

/** Both together, with the keys between them. */
export function spanning(earlier: PrewrittenRows | null, later: PrewrittenRows): PrewrittenRows {
  if (earlier === null) return later;
  return {
    revision: later.revision,
    first: earlier.first.compare(later.first) <= 0 ? earlier.first : later.first,
    last: earlier.last.compare(later.last) >= 0 ? earlier.last : later.last,
  };
}

/** Brings the engine back to what it held before the pieces. To be called before anything reads from it. */
export async function undoPrewrittenRows(engine: Engine): Promise<void> {
  const row = await engine.get(ROW);
  if (row === null) return;
  const reader = new ByteReader(row);
  const revision = reader.varint();
  const keys = { key: reader.bytes(), rangeEnd: keyAfter(reader.rest()) };
  // Keys of these ranges had gone before, and attachments of them may have.
  const tombstoned = new KeyRanges((await readRangeTombstones(engine)).map((tombstone) => tombstone.keys));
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
