/**
 * Finds the keys of many leases in few engine round trips. Each attachment of a key to a lease is one row (RocksDB
 * key-value pair). The rows are sorted by lease, and a round trip costs as much as about 50 rows. It is therefore
 * cheaper to scan past the rows of a few other leases than to seek to each requested lease.
 */

import { keyAfter } from '../../keys/key-range.ts';
import type { KeyRanges } from '../../keys/key-ranges.ts';
import { partitionPoint } from '../../keys/partition-point.ts';
import type { LeaseId } from '../../keys/types.ts';
import { type Listing, rowBytesFor, type Scan, scanConcurrently } from '../concurrent-scans.ts';
import type { RowScanner } from '../engine.ts';
import { attachmentKey, attachmentRange, keyOfAttachment, leaseOfKey } from '../layout/row-keys.ts';

/** One scan sweeps over this many leases. It reads a few rows for each, and is not worth trying for fewer leases. */
const SWEEP = { minLeases: 4, maxLeases: 64, rowsPerLease: 2 };
const COUNT_PAGE_ROWS = 128;
const PAGE_ROWS = 1000;
/** A group of keys ends at about this size. */
export const GROUP_BYTES: number = 4 << 20;
/** The memory of a row's objects. */
const ROW_OVERHEAD_BYTES = 128;

/** Scans rows whose names end in a key. */
export type KeyScanner = RowScanner & {
  /** The size of the longest key, or infinity if it is unknown. */
  readonly mostKeyBytes: number;
};

/**
 * Lists the keys of leases concurrently. It stops after a few times `maxKeys` keys, and earlier leases have priority.
 *
 * @param tombstoned deleted ranges, whose keys need not be listed
 */
export async function listAttachedKeys(
  scanner: KeyScanner,
  ids: readonly LeaseId[],
  maxKeys: number,
  tombstoned: KeyRanges,
): Promise<Map<LeaseId, Listing<Buffer>>> {
  const scanAll = (spans: readonly (readonly [first: LeaseId, last: LeaseId, maxRows: number])[]) =>
    scanConcurrently(
      spans.map(([first, last, maxRows]) => attachmentScan(scanner, first, last, maxRows, tombstoned)),
      { maxItems: 2 * maxKeys, bytesOf: ({ length }) => ROW_OVERHEAD_BYTES + length },
    );
  const wanted = [...new Set(ids)];
  const sorted = wanted.toSorted(byId);
  const sweeps: LeaseId[][] = [];
  while (sorted.length >= SWEEP.minLeases) sweeps.push(sorted.splice(0, SWEEP.maxLeases));
  const listings = new Map<LeaseId, Listing<Buffer>>();
  const swept = await scanAll(sweeps.map((some) => [some[0]!, some.at(-1)!, SWEEP.rowsPerLease * some.length]));
  for (const [n, { items, isComplete }] of swept.entries()) {
    const rowsByLease = Map.groupBy(items, leaseOfKey);
    const reached = items.length === 0 ? 0n : leaseOfKey(items.at(-1)!);
    for (const id of sweeps[n]!) {
      if (isComplete || id < reached) listings.set(id, { items: rowsByLease.get(id) ?? [], isComplete: true });
    }
  }
  const others = wanted.filter((id) => !listings.has(id));
  const scanned = await scanAll(others.map((id) => [id, id, maxKeys]));
  for (const [n, id] of others.entries()) listings.set(id, scanned[n]!);
  for (const [id, { items, isComplete }] of listings)
    listings.set(id, { items: items.map(keyOfAttachment), isComplete });
  return listings;
}

/** Its items are the names of the rows. */
function attachmentScan(
  scanner: KeyScanner,
  first: LeaseId,
  last: LeaseId,
  maxItems: number,
  tombstoned: KeyRanges,
): Scan<Buffer> {
  return {
    maxItems,
    itemBytes: rowBytesFor(scanner.mostKeyBytes),
    async page(after, limit) {
      const from = after === undefined ? attachmentRange(first).from : rowAfter(after, tombstoned);
      const options = { limit, maxBytes: GROUP_BYTES, keysOnly: true };
      const items = (await scanner.scan({ from, to: attachmentRange(last).to }, options)).map(({ key }) => key);
      const bytes = items.reduce((sum, { length }) => sum + length, 0);
      return { items, isComplete: items.length < limit && bytes < GROUP_BYTES };
    },
  };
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
  const options = { limit: COUNT_PAGE_ROWS, maxBytes: GROUP_BYTES, keysOnly: true };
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

/** Leases, each with those of its first stored keys that are already read, as latin1 strings. */
export type FirstKeys = ReadonlyMap<LeaseId, readonly string[]>;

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
  firstKeys: FirstKeys,
  added: string[],
  isSkipped: (lease: LeaseId, keyText: string) => boolean,
  groupKeys: number,
  tombstoned: KeyRanges,
): AsyncGenerator<string[]> {
  const cursors = [...firstKeys].map(([id, keyTexts]): Cursor => {
    const last = keyTexts.at(-1);
    const from =
      last === undefined ? attachmentRange(id).from : keyAfter(attachmentKey(id, Buffer.from(last, 'latin1')));
    return { id, from, keyTexts: keyTexts.filter((keyText) => !isSkipped(id, keyText)) };
  });
  cursors.push({ id: 0n, from: null, keyTexts: added });
  let group: string[] = [];
  let groupBytes = 0;
  for (let open = cursors.slice(0, -1); open.length > 0;) {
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

async function refill(
  scanner: RowScanner,
  cursor: Cursor,
  share: { readonly keys: number; readonly bytes: number },
  isSkipped: (lease: LeaseId, keyText: string) => boolean,
  tombstoned: KeyRanges,
): Promise<void> {
  const { id, keyTexts } = cursor;
  if (2 * keyTexts.length >= share.keys) return;
  let bytes = keyTexts.reduce((sum, { length }) => sum + length, 0);
  while (cursor.from !== null && keyTexts.length < share.keys && bytes < share.bytes) {
    const options = { limit: Math.min(share.keys - keyTexts.length, PAGE_ROWS), maxBytes: share.bytes, keysOnly: true };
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
