/**
 * Finds the keys of many leases in few engine round trips. Each attachment of a key to a lease is one row (RocksDB
 * key-value pair). The rows are sorted by lease, and a round trip costs as much as about 50 rows. It is therefore
 * cheaper to scan past the rows of a few other leases than to seek to each requested lease.
 */

import type { RowScanner } from '../engine.ts';
import { keyAfter } from '../key-range.ts';
import { KeyRanges } from '../key-ranges.ts';
import { attachmentKey, attachmentRange, keyOfAttachment, leaseOfKey } from '../layout/row-keys.ts';
import { partitionPoint } from '../partition-point.ts';
import type { LeaseId } from '../types.ts';

/** The number of leases that one sweep (a sequence of scans) reads. Sweeps run concurrently. */
const LEASES_PER_SWEEP = 64;
/** Completes a sweep in one scan if each lease has one key and half of the scanned rows belong to other leases. */
const FIRST_PAGE_ROWS = 2 * LEASES_PER_SWEEP;
const PAGE_ROWS = 1000;
const GROUP_BYTES = 4 << 20;

type Visit = (lease: LeaseId, key: Buffer) => void;

/** Calls `visit` for every key attached to these leases. The keys of each lease are visited in order. */
export async function visitAttachedKeys(
  scanner: RowScanner,
  ids: readonly LeaseId[],
  visit: Visit,
  shouldStop: () => boolean = () => false,
  tombstoned: KeyRanges = new KeyRanges([]),
): Promise<void> {
  const ordered = [...ids].sort(byId);
  const sweeps: Promise<void>[] = [];
  for (let start = 0; start < ordered.length; start += LEASES_PER_SWEEP) {
    sweeps.push(sweep(scanner, ordered.slice(start, start + LEASES_PER_SWEEP), visit, shouldStop, tombstoned));
  }
  await Promise.all(sweeps);
}

async function sweep(
  scanner: RowScanner,
  ids: readonly LeaseId[],
  visit: Visit,
  shouldStop: () => boolean,
  tombstoned: KeyRanges,
): Promise<void> {
  const wanted = new Set(ids);
  const { to } = attachmentRange(ids.at(-1)!);
  let { from } = attachmentRange(ids[0]!);
  let limit = FIRST_PAGE_ROWS;
  for (let next = 0; ; ) {
    const rows = await scanner.scan({ from, to }, { limit, keysOnly: true });
    let visited = 0;
    for (const { key } of rows) {
      const lease = leaseOfKey(key);
      if (!wanted.has(lease)) continue;
      visit(lease, keyOfAttachment(key));
      visited += 1;
    }
    if (rows.length < limit || shouldStop()) return;
    const last = rows.at(-1)!.key;
    const reached = leaseOfKey(last);
    while (ids[next]! < reached) next += 1;
    from = ids[next] === reached ? rowAfter(last, tombstoned) : attachmentRange(ids[next]!).from;
    limit = 2 * visited >= rows.length ? PAGE_ROWS : FIRST_PAGE_ROWS;
  }
}

/**
 * Counts up to `maxKeys` keys for each lease. The counts include the keys under a pending range tombstone.
 *
 * @param ids in ascending order
 */
export async function countAttachedKeys(
  scanner: RowScanner,
  ids: readonly LeaseId[],
  maxKeys: number,
): Promise<Map<LeaseId, number>> {
  const counts = new Map(ids.map((id) => [id, 0]));
  const options = { limit: FIRST_PAGE_ROWS, maxBytes: GROUP_BYTES, keysOnly: true };
  // The last row of the previous scan.
  let last: Buffer | undefined;
  for (const id of ids) {
    while (counts.get(id)! < maxKeys && (last === undefined || leaseOfKey(last) <= id)) {
      const from = last !== undefined && leaseOfKey(last) === id ? keyAfter(last) : attachmentRange(id).from;
      const rows = await scanner.scan({ from, to: attachmentRange(ids.at(-1)!).to }, options);
      if (rows.length === 0) return counts;
      for (const { key } of rows) {
        const lease = leaseOfKey(key);
        if (counts.has(lease)) counts.set(lease, Math.min(maxKeys, counts.get(lease)! + 1));
        last = key;
      }
    }
  }
  return counts;
}

/** The keys of one lease that are read but not yet yielded. `from` is where the scan continues, or null at its end. */
type Cursor = { readonly id: LeaseId; from: Uint8Array | null; readonly keyTexts: string[] };

/**
 * Yields the keys of these leases as latin1 strings, in key order across all leases and about `groupKeys` at a time.
 *
 * @param added sorted keys to yield in addition
 * @param isSkipped whether a stored attachment is outdated
 * @param tombstoned deleted ranges, whose keys need not be yielded
 */
export async function* attachedKeyGroups(
  scanner: RowScanner,
  ids: readonly LeaseId[],
  added: string[],
  isSkipped: (lease: LeaseId, keyText: string) => boolean,
  groupKeys: number,
  tombstoned: KeyRanges,
): AsyncGenerator<string[]> {
  const firstKeys = new Map<LeaseId, string[]>(ids.map((id) => [id, []]));
  const held = { keys: 0, bytes: 0 };
  const isTooLarge = (): boolean => held.keys > groupKeys || held.bytes > GROUP_BYTES;
  const collect: Visit = (lease, key) => {
    if (isTooLarge()) return;
    const keyText = key.toString('latin1');
    if (isSkipped(lease, keyText)) return;
    firstKeys.get(lease)!.push(keyText);
    held.keys += 1;
    held.bytes += key.length;
  };
  await visitAttachedKeys(scanner, ids, collect, isTooLarge, tombstoned);
  if (!isTooLarge()) {
    yield [...firstKeys.values(), added].flat().sort();
    return;
  }
  const cursors = [...firstKeys].map(([id, keyTexts]) => cursorAfter(id, keyTexts));
  cursors.push({ id: 0n, from: null, keyTexts: added });
  let group: string[] = [];
  let groupBytes = 0;
  for (let open = cursors.slice(0, -1); open.length > 0; ) {
    const share = { keys: Math.ceil(groupKeys / open.length), bytes: GROUP_BYTES / open.length };
    for (const cursor of open) await refill(scanner, cursor, share, isSkipped, tombstoned);
    open = open.filter(({ from }) => from !== null);
    // No unread key can precede this one.
    const last = open.map(({ keyTexts }) => keyTexts.at(-1)!).sort()[0];
    for (const { keyTexts } of cursors) {
      const ready = partitionPoint(keyTexts, (text) => last === undefined || text <= last);
      for (const keyText of keyTexts.splice(0, ready)) {
        group.push(keyText);
        groupBytes += keyText.length;
      }
    }
    // If each lease has its own prefix, a round adds only one lease's share.
    if (open.length > 0 && 2 * group.length < groupKeys && 2 * groupBytes < GROUP_BYTES) continue;
    yield group.sort();
    group = [];
    groupBytes = 0;
  }
}

function cursorAfter(id: LeaseId, keyTexts: string[]): Cursor {
  const last = keyTexts.at(-1);
  const from = last === undefined ? attachmentRange(id).from : attachmentKey(id, keyAfter(Buffer.from(last, 'latin1')));
  return { id, from, keyTexts };
}

async function refill(
  scanner: RowScanner,
  cursor: Cursor,
  share: { readonly keys: number; readonly bytes: number },
  isSkipped: (lease: LeaseId, keyText: string) => boolean,
  tombstoned: KeyRanges,
): Promise<void> {
  const { id, keyTexts } = cursor;
  let bytes = keyTexts.reduce((sum, { length }) => sum + length, 0);
  while (cursor.from !== null && 2 * keyTexts.length < share.keys && bytes < share.bytes) {
    const options = { limit: Math.min(share.keys, PAGE_ROWS), maxBytes: share.bytes, keysOnly: true };
    const rows = await scanner.scan({ from: cursor.from, to: attachmentRange(id).to }, options);
    cursor.from = rows.length === 0 ? null : rowAfter(rows.at(-1)!.key, tombstoned);
    for (const { key } of rows) {
      const keyText = keyOfAttachment(key).toString('latin1');
      if (isSkipped(id, keyText)) continue;
      keyTexts.push(keyText);
      bytes += keyText.length;
    }
  }
}

/** Where a scan continues. It skips the rest of a deleted range, whose attachments are removed only in the background. */
function rowAfter(row: Buffer, tombstoned: KeyRanges): Uint8Array {
  const lease = leaseOfKey(row);
  const key = tombstoned.firstKeyOutside(keyAfter(keyOfAttachment(row)));
  return key === null ? attachmentRange(lease).to : attachmentKey(lease, key);
}

function byId(a: LeaseId, b: LeaseId): number {
  return a < b ? -1 : 1;
}
