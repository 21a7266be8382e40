/**
 * Finds the keys of many leases in few engine round trips. Each attachment of a key to a lease is one row (RocksDB
 * key-value pair). The rows are sorted by lease, and a round trip costs as much as about 50 rows. It is therefore
 * cheaper to scan past the rows of a few other leases than to seek to each requested lease.
 */
import type { EngineReader } from '../engine.ts';
import { keyAfter } from '../key-range.ts';
import { attachmentRange, keyOfAttachment, leaseOfKey } from '../rows/row-keys.ts';
import type { LeaseId } from '../types.ts';

/** The number of leases that one sweep (a sequence of scans) reads. Sweeps run concurrently. */
const LEASES_PER_SWEEP = 64;
/** Completes a sweep in one scan if each lease has one key and half of the scanned rows belong to other leases. */
const FIRST_PAGE_ROWS = 2 * LEASES_PER_SWEEP;
const PAGE_ROWS = 1000;

type Visit = (lease: LeaseId, key: Buffer) => void;

/** Calls `visit` for every key attached to these leases. The keys of each lease are visited in order. */
export async function visitAttachedKeys(reader: EngineReader, ids: readonly LeaseId[], visit: Visit): Promise<void> {
  const ordered = [...ids].sort(byId);
  const sweeps: Promise<void>[] = [];
  for (let start = 0; start < ordered.length; start += LEASES_PER_SWEEP) {
    sweeps.push(sweep(reader, ordered.slice(start, start + LEASES_PER_SWEEP), visit));
  }
  await Promise.all(sweeps);
}

async function sweep(reader: EngineReader, ids: readonly LeaseId[], visit: Visit): Promise<void> {
  const wanted = new Set(ids);
  const { to } = attachmentRange(ids.at(-1)!);
  let { from } = attachmentRange(ids[0]!);
  let limit = FIRST_PAGE_ROWS;
  for (let next = 0; ; ) {
    const rows = await reader.scan({ from, to }, { limit, keysOnly: true });
    let visited = 0;
    for (const { key } of rows) {
      const lease = leaseOfKey(key);
      if (!wanted.has(lease)) continue;
      visit(lease, keyOfAttachment(key));
      visited += 1;
    }
    if (rows.length < limit) return;
    const last = rows.at(-1)!.key;
    const reached = leaseOfKey(last);
    while (ids[next]! < reached) next += 1;
    from = ids[next] === reached ? keyAfter(last) : attachmentRange(ids[next]!).from;
    limit = 2 * visited >= rows.length ? PAGE_ROWS : FIRST_PAGE_ROWS;
  }
}

function byId(a: LeaseId, b: LeaseId): number {
  return a < b ? -1 : 1;
}
