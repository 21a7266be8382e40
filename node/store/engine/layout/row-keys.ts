/**
 * The keys of the engine's rows (RocksDB key-value pairs). The first byte identifies the table:
 *
 *   a  lease attachments   a lease(8) key                     -> empty
 *   b  tombstone counts    b revision(8) sub(4)               -> key counts; see range-tombstones.ts
 *   c  key counts of releases before 0.4.0; moved to `u` by the first write
 *   d  idempotent results  d generation(8) idempotency key    -> fingerprint, result
 *   h  history             h revision(8) sub(4)               -> the whole event
 *   i  index               i escaped key 00 01 ~revision(8)   -> the version that the event replaced; sparse
 *   k  current             k key                              -> the newest version, small values inline
 *   l  leases              l lease(8)                         -> lease
 *   m  metadata            m name                             -> see meta.ts
 *   r  range tombstones    r revision(8) sub(4)               -> see range-tombstones.ts
 *   s  staged deletes      s revision(8) key                  -> empty; see execute-follow.ts
 *   t  wall-clock times    t revision(8) entry index(8)       -> see revision-times.ts
 *   u  key counts          u number(8)                        -> local to each member; see stored-blocks.ts
 *
 * Numbers in parentheses are sizes in bytes. `sub` numbers the events within a revision, and `~` inverts the bits.
 *
 * A table that every write changes must sort after history. Otherwise each flushed file spans all of history, which
 * RocksDB then rewrites in every compaction, although it only grows at its end.
 *
 * Reading a current key is one get, reading a range is one scan, and a watch catches up with one scan of history. See
 * revision-source.ts for historical reads.
 */

import type { Keys, LeaseId } from '../../keys/types.ts';
import type { KeyRange } from '../engine.ts';

const ATTACHMENT = 0x61;
const TOMBSTONE_COUNTS = 0x62;
const EARLIER_BLOCKS = 0x63;
const STORED_RESULT = 0x64;
const HISTORY = 0x68;
const INDEX = 0x69;
const CURRENT = 0x6b;
const LEASE = 0x6c;
const META = 0x6d;
const RANGE_TOMBSTONE = 0x72;
const STAGED = 0x73;
const TIME = 0x74;
const BLOCKS = 0x75;

/** Rows from this key on have values of at most about 1 KiB, except the key counts, which fit into memory together. */
export const SMALL_ROWS_FROM: Buffer = Buffer.from([INDEX]);

const REVISION_BYTES = 8;
const TERMINATOR = Buffer.from([0, 1]);

export function currentKey(key: Uint8Array): Buffer {
  return prefixed(CURRENT, key);
}

/** @param keyText the user key as a latin1 string */
export function currentKeyOf(keyText: string): Buffer {
  const row = Buffer.allocUnsafe(1 + keyText.length);
  row[0] = CURRENT;
  row.write(keyText, 1, 'latin1');
  return row;
}

/** The user key of a current row. */
export function keyOfCurrent(rowKey: Buffer): Buffer {
  return rowKey.subarray(1);
}

export function historyKey(revision: number, sub: number): Buffer {
  const row = Buffer.allocUnsafe(1 + REVISION_BYTES + 4);
  row[0] = HISTORY;
  writeRevision(row, revision, 1);
  row.writeUInt32BE(sub, 1 + REVISION_BYTES);
  return row;
}

export function positionOfHistory(rowKey: Buffer): { revision: number; sub: number } {
  return { revision: readRevision(rowKey, 1), sub: rowKey.readUInt32BE(1 + REVISION_BYTES) };
}

/** Newer revisions of a key sort first. */
export function indexKey(key: Buffer, revision: number): Buffer {
  const escaped = escapeZeros(key);
  const row = Buffer.allocUnsafe(1 + escaped.length + TERMINATOR.length + REVISION_BYTES);
  row[0] = INDEX;
  row.set(escaped, 1);
  row.set(TERMINATOR, 1 + escaped.length);
  const at = 1 + escaped.length + TERMINATOR.length;
  row.writeUInt32BE(0xffff_ffff - Math.floor(revision / 2 ** 32), at);
  row.writeUInt32BE(0xffff_ffff - (revision % 2 ** 32), at + 4);
  return row;
}

export function revisionOfIndex(rowKey: Buffer): number {
  const at = rowKey.length - REVISION_BYTES;
  return (0xffff_ffff - rowKey.readUInt32BE(at)) * 2 ** 32 + (0xffff_ffff - rowKey.readUInt32BE(at + 4));
}

/** An index row's key without the revision, which is the same for all rows of one user key. */
export function indexPrefix(rowKey: Buffer): Buffer {
  return rowKey.subarray(0, rowKey.length - REVISION_BYTES);
}

/** The user key of an index row. */
export function keyOfIndex(rowKey: Buffer): Buffer {
  return unescapeZeros(rowKey.subarray(1, rowKey.length - REVISION_BYTES - TERMINATOR.length));
}

/** The key of a range tombstone's row, from the position of the range's first event. */
export function rangeTombstoneKey({ revision, sub }: { readonly revision: number; readonly sub: number }): Buffer {
  const row = historyKey(revision, sub);
  row[0] = RANGE_TOMBSTONE;
  return row;
}

export function tombstoneCountsKey({ revision, sub }: { readonly revision: number; readonly sub: number }): Buffer {
  const row = historyKey(revision, sub);
  row[0] = TOMBSTONE_COUNTS;
  return row;
}

export function tombstoneCountsTable(): KeyRange {
  return wholeTable(TOMBSTONE_COUNTS);
}

/** The position in the key of a range tombstone's row or of its counts row. */
export function positionOfRangeTombstone(rowKey: Buffer): { revision: number; sub: number } {
  return positionOfHistory(rowKey);
}

export function rangeTombstoneTable(): KeyRange {
  return wholeTable(RANGE_TOMBSTONE);
}

export function leaseKey(id: LeaseId): Buffer {
  const row = Buffer.allocUnsafe(9);
  row[0] = LEASE;
  row.writeBigUInt64BE(id, 1);
  return row;
}

export function leaseOfKey(rowKey: Buffer): LeaseId {
  return rowKey.readBigUInt64BE(1);
}

export function attachmentKey(lease: LeaseId, key: Uint8Array): Buffer {
  const row = Buffer.allocUnsafe(9 + key.length);
  row[0] = ATTACHMENT;
  row.writeBigUInt64BE(lease, 1);
  row.set(key, 9);
  return row;
}

export function leaseOfAttachment(rowKey: Buffer): LeaseId {
  return rowKey.readBigUInt64BE(1);
}

/** The user key of an attachment row. */
export function keyOfAttachment(rowKey: Buffer): Buffer {
  return rowKey.subarray(9);
}

export function storedResultKey(generation: number, idempotencyKey: string): Buffer {
  const text = Buffer.from(idempotencyKey);
  const row = Buffer.allocUnsafe(1 + REVISION_BYTES + text.length);
  row[0] = STORED_RESULT;
  writeRevision(row, generation, 1);
  row.set(text, 1 + REVISION_BYTES);
  return row;
}

type MetaName =
  | 'ahead'
  | 'applied'
  | 'auth'
  | 'cluster'
  | 'compaction'
  | 'corrupt'
  | 'follow'
  | 'goes-on'
  | 'limits'
  | 'lineage'
  | 'identity'
  | 'over-quota'
  | 'replication';

export function metaKey(name: MetaName): Buffer {
  return prefixed(META, Buffer.from(name));
}

export function stagedKey(revision: number, key: Uint8Array): Buffer {
  const row = Buffer.allocUnsafe(1 + REVISION_BYTES + key.length);
  row[0] = STAGED;
  writeRevision(row, revision, 1);
  row.set(key, 1 + REVISION_BYTES);
  return row;
}

export function keyOfStaged(rowKey: Buffer): Buffer {
  return rowKey.subarray(1 + REVISION_BYTES);
}

export function stagedRange(revision: number): KeyRange {
  return { from: stagedKey(revision, Buffer.alloc(0)), to: stagedKey(revision + 1, Buffer.alloc(0)) };
}

export function stagedTable(): KeyRange {
  return wholeTable(STAGED);
}

export function blocksKey(number: number, table: KeyRange = blocksTable()): Buffer {
  const row = Buffer.allocUnsafe(1 + REVISION_BYTES);
  row[0] = table.from[0]!;
  writeRevision(row, number, 1);
  return row;
}

export function numberOfBlocks(rowKey: Buffer): number {
  return readRevision(rowKey, 1);
}

export function timeKey(revision: number, index: number): Buffer {
  const row = Buffer.allocUnsafe(1 + REVISION_BYTES + 8);
  row[0] = TIME;
  writeRevision(row, revision, 1);
  writeRevision(row, index, 1 + REVISION_BYTES);
  return row;
}

export function revisionOfTime(rowKey: Buffer): number {
  return readRevision(rowKey, 1);
}

/** The rows of the times recorded up to and including this revision. */
export function timesThrough(revision: number): KeyRange {
  return { from: Buffer.from([TIME]), to: timeKey(revision + 1, 0) };
}

/** The current rows of `keys`, which must be a range. */
export function currentRange(keys: Keys): KeyRange {
  const to = openEnd(keys);
  return { from: currentKey(keys.key), to: to === null ? tableEnd(CURRENT) : currentKey(to) };
}

export function indexRange(keys: Keys): KeyRange {
  if (keys.rangeEnd === null) return indexRangeOfKey(keys.key, Number.MAX_SAFE_INTEGER);
  const to = openEnd(keys);
  return { from: indexBound(keys.key), to: to === null ? tableEnd(INDEX) : indexBound(to) };
}

/** Rows of one key at and below a revision, newest first. */
export function indexRangeOfKey(key: Buffer, revision: number): KeyRange {
  const bound = indexBound(key);
  const end = Buffer.from(bound);
  end[end.length - 1] = end.at(-1)! + 1;
  return { from: indexKey(key, revision), to: end };
}

/** Rows of one key above a revision, newest first. */
export function indexRangeOfKeyAfter(key: Buffer, revision: number): KeyRange {
  return { from: indexBound(key), to: indexKey(key, revision) };
}

export function currentTable(): KeyRange {
  return wholeTable(CURRENT);
}

export function metaTable(): KeyRange {
  return wholeTable(META);
}

export function blocksTable(): KeyRange {
  return wholeTable(BLOCKS);
}

export function earlierBlocksTable(): KeyRange {
  return wholeTable(EARLIER_BLOCKS);
}

export function storedResultTable(): KeyRange {
  return wholeTable(STORED_RESULT);
}

/** The idempotent results of the generations before `generation`. */
export function storedResultsBefore(generation: number): KeyRange {
  return { from: Buffer.from([STORED_RESULT]), to: storedResultKey(generation, '') };
}

export function attachmentRange(lease: LeaseId): KeyRange {
  return { from: attachmentKey(lease, Buffer.alloc(0)), to: attachmentKey(lease + 1n, Buffer.alloc(0)) };
}

export function attachmentTable(): KeyRange {
  return wholeTable(ATTACHMENT);
}

export function leaseTable(): KeyRange {
  return wholeTable(LEASE);
}

/** The end of a range, or null if it is unbounded. */
function openEnd(keys: Keys): Buffer | null {
  const { rangeEnd } = keys;
  return rangeEnd === null || (rangeEnd.length === 1 && rangeEnd[0] === 0) ? null : rangeEnd;
}

function wholeTable(table: number): KeyRange {
  return { from: Buffer.from([table]), to: tableEnd(table) };
}

function tableEnd(table: number): Buffer {
  return Buffer.from([table + 1]);
}

function prefixed(table: number, key: Uint8Array): Buffer {
  const row = Buffer.allocUnsafe(1 + key.length);
  row[0] = table;
  row.set(key, 1);
  return row;
}

function indexBound(key: Buffer): Buffer {
  return Buffer.concat([Buffer.from([INDEX]), escapeZeros(key), TERMINATOR]);
}

function writeRevision(row: Buffer, revision: number, at: number): void {
  row.writeUInt32BE(Math.floor(revision / 2 ** 32), at);
  row.writeUInt32BE(revision % 2 ** 32, at + 4);
}

function readRevision(row: Buffer, at: number): number {
  return row.readUInt32BE(at) * 2 ** 32 + row.readUInt32BE(at + 4);
}

/**
 * Escapes each zero byte as 00 ff, so that 00 01 terminates a key and the revision that follows cannot affect the order
 * of keys.
 */
function escapeZeros(key: Buffer): Buffer {
  if (!key.includes(0)) return key;
  let zeros = 0;
  for (const byte of key) if (byte === 0) zeros += 1;
  const escaped = Buffer.allocUnsafe(key.length + zeros);
  let at = 0;
  for (const byte of key) {
    escaped[at++] = byte;
    if (byte === 0) escaped[at++] = 0xff;
  }
  return escaped;
}

function unescapeZeros(escaped: Buffer): Buffer {
  let zero = escaped.indexOf(0);
  if (zero === -1) return escaped;
  const parts: Buffer[] = [];
  let start = 0;
  for (; zero !== -1; zero = escaped.indexOf(0, start)) {
    parts.push(escaped.subarray(start, zero + 1));
    start = zero + 2;
  }
  parts.push(escaped.subarray(start));
  return Buffer.concat(parts);
}
