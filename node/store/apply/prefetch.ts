/**
 * Loads what a batch needs before it executes, so that its waits for the engine do not grow with its operations. Each
 * step reads concurrently, and only what memory lacks:
 *
 * 1. The keys of the leases that the entries end
 * 2. The newest versions of single keys, and the results stored under idempotency keys
 * 3. The values and ranges of the branches that may run (read-plan.ts, read-ahead.ts)
 *
 * A batch ends before an entry whose reads do not fit in memory along with those of earlier entries.
 */

import type { Command, CommittedEntry, Txn } from '../commands/types.ts';
import { isUnread } from '../engine/concurrent-scans.ts';
import { currentKey } from '../engine/layout/row-keys.ts';
import type { Version } from '../engine/layout/row-values.ts';
import { listAttachedKeys } from '../engine/leases/attached-keys.ts';
import type { ReadView, StoreView } from '../engine/store-view.ts';
import type { LeaseId } from '../keys/types.ts';
import { type CachedVersions, MAX_VALUE_BYTES, type RangeRead } from './batch/read-ahead.ts';
import { keyTextOf, type ReadSet } from './batch/read-set.ts';
import type { WriteBatch } from './batch/write-batch.ts';
import { openKeyScanner } from './operations/key-scanner.ts';
import { addNamedKeys, leasesEndedBy, ReadPlan } from './read-plan.ts';

/** Limits the previous values that a batch loads for watches. The watches look up the rest, one revision at a time. */
const MAX_WATCHED_BYTES = 1 << 20;
/** A batch ends with the entry that reaches this many keys, or this size of idempotent results. */
const MAX_KEYS = 5000;
const MAX_RESULT_BYTES = 8 << 20;
const KEYS_PER_TRIP = 2048;
const RESULT_BYTES_PER_TRIP = 4 << 20;
/** However large the results may be, one round trip reads this many. */
const RESULTS_PER_TRIP = 4;

/** Where to look up rows. The batch's own view is used only for scans, because opening it writes all buffered changes. */
export type RowSources = {
  /**
   * The newest version of a key: null if it does not exist, undefined if the engine must be read. If the version lacks
   * its value, the engine has it.
   */
  version(keyText: string, key: Buffer): Version | null | undefined;
  readonly range: CachedVersions;
  /** The row of an idempotent result: null if it does not exist, undefined if the engine must be read. */
  storedResult(rowKeyText: string): Buffer | null | undefined;
  /** An upper bound on the size of such a row. */
  largestResultBytes(): number;
  /** Whether a watch wants the key's previous value with each event. */
  isPreviousWatched(keyText: string): boolean;
  /** Reads the state that the engine has, which is current for the rows that are not in memory. */
  readonly readWritten: ReadView;
};

type Entries = readonly CommittedEntry[];

/** @returns the entries that can be executed, which include at least the first */
export async function prefetch(batch: WriteBatch, offered: Entries, sources: RowSources): Promise<Entries> {
  const leases = unknownLeases(batch, offered);
  const withLeases = leases.length === 0 ? offered : await loadLeaseKeys(batch, offered, leases);
  const entries = await loadKeys(batch, withLeases, sources);
  const plan = new ReadPlan(batch);
  const firstReads = entries.map(({ proposal }) => {
    const first = plan.ranges.length;
    if (proposal === null) return first;
    const { command, idempotency, prescan = null } = proposal;
    plan.add(command, { kind: 'Entry', isResultStored: idempotency !== null, prescan });
    return first;
  });
  const valueKeys = firstValues(batch, [...plan.values, ...watchedValues(batch, sources)]);
  if (valueKeys.length > 0) await sources.readWritten(({ reader }) => batch.loadValues(valueKeys, reader));
  if (plan.ranges.length === 0) return entries;
  await batch.readAhead.fetch(plan.ranges, sources.range);
  const skipped = plan.ranges.findIndex((read) => batch.readAhead.hasSkipped(read));
  return before(
    entries,
    firstReads.findLastIndex((first) => first <= skipped),
  );
}

/** Like `prefetch`, for a transaction that does not go through the log. */
export async function prefetchTxn(readSet: ReadSet, txn: Txn, kind: 'Prescan' | 'ReadOnly'): Promise<void> {
  const keys = new Map<string, Buffer>();
  addNamedKeys(keys, txn);
  if (keys.size > 0) await fetchRows(readSet, await readSet.view(), [...keys.values()]);
  const plan = new ReadPlan(readSet);
  plan.add(txn, { kind });
  await readSet.loadValues(firstValues(readSet, plan.values));
  await prefetchRanges(readSet, plan.ranges);
}

/** For a client's read. A single range is left to that read, which can stop at its limit and use a cached count. */
export async function prefetchRanges(readSet: ReadSet, reads: readonly RangeRead[]): Promise<void> {
  if (reads.length > 1) await readSet.readAhead.fetch(reads);
}

/** The entries before a position, but at least the first. Position -1 stands for none. */
function before(entries: Entries, position: number): Entries {
  return position === -1 ? entries : entries.slice(0, Math.max(1, position));
}

function unknownLeases(batch: WriteBatch, entries: Entries): LeaseId[] {
  const ids: LeaseId[] = [];
  for (const { proposal } of entries) {
    if (proposal === null || ids.length >= MAX_KEYS) continue;
    for (const id of leasesEndedBy(proposal.command)) {
      if (batch.leases.get(id) !== null && batch.knownLeaseKeys(id) === null) ids.push(id);
    }
  }
  return ids;
}

async function loadLeaseKeys(batch: WriteBatch, entries: Entries, ids: readonly LeaseId[]): Promise<Entries> {
  const { tombstones } = await batch.view();
  const scanner = await openKeyScanner(batch);
  const listings = await listAttachedKeys(scanner, ids, batch.thresholds.maxHeldEvents, tombstones.keys);
  for (const [id, { items, isComplete }] of listings) {
    const keyTexts = items.filter((key) => !tombstones.keys.includes(key)).map(keyTextOf);
    batch.storedLeaseKeys.set(id, { items: keyTexts, isComplete });
  }
  const isSkipped = (id: LeaseId): boolean => {
    const listing = listings.get(id);
    return batch.leases.get(id) !== null && batch.knownLeaseKeys(id) === null && (!listing || isUnread(listing));
  };
  return before(
    entries,
    entries.findIndex(({ proposal }) => proposal !== null && leasesEndedBy(proposal.command).some(isSkipped)),
  );
}

type ResultRow = { readonly key: string; readonly generation: number; readonly rowKey: Buffer };

async function loadKeys(batch: WriteBatch, entries: Entries, sources: RowSources): Promise<Entries> {
  const named = new Map<string, Buffer>();
  const storedResults: ResultRow[] = [];
  const largestResultBytes = sources.largestResultBytes();
  const fetch = (keys: readonly Buffer[], results: readonly ResultRow[]): Promise<void> =>
    sources.readWritten(async (view) => {
      const found = await fetchRows(
        batch,
        view,
        keys,
        results.map(({ rowKey }) => rowKey),
      );
      for (const [n, { key, generation }] of results.entries()) {
        if (found[n]) batch.storedResults.remember(key, generation, found[n]);
      }
    });
  let count = 0;
  for (const { proposal } of entries) {
    if (storedResults.length >= RESULTS_PER_TRIP && storedResults.length * largestResultBytes > RESULT_BYTES_PER_TRIP) {
      await fetch([], storedResults.splice(0));
    }
    if (named.size >= MAX_KEYS || batch.heldBytes >= MAX_RESULT_BYTES) break;
    count += 1;
    if (proposal === null) continue;
    addNamedKeys(named, proposal.command);
    addKeysOfEndedLeases(named, batch, proposal.command);
    if (proposal.idempotency === null) continue;
    const { key } = proposal.idempotency;
    for (const { generation, rowKey } of batch.storedResults.rowKeys(key)) {
      const row = sources.storedResult(rowKey.toString('latin1'));
      if (row === undefined) storedResults.push({ key, generation, rowKey });
      else if (row !== null) batch.storedResults.remember(key, generation, row);
    }
  }
  const keys: Buffer[] = [];
  named.forEach((key, keyText) => {
    const version = sources.version(keyText, key);
    if (version === undefined) keys.push(key);
    else batch.remember(key, keyText, version);
  });
  if (keys.length > 0 || storedResults.length > 0) await fetch(keys, storedResults);
  return count === entries.length ? entries : entries.slice(0, count);
}

/** Skips a large delete, which would hold an event for each loaded key. A standby only checks whether a lease has keys. */
function addKeysOfEndedLeases(keys: Map<string, Buffer>, batch: WriteBatch, command: Command): void {
  if (command.kind !== 'LeaseRevoke' && command.kind !== 'LeaseExpire') return;
  const keyTexts = leasesEndedBy(command).flatMap((id) => batch.knownLeaseKeys(id) ?? []);
  if (batch.canHold(keyTexts.length)) for (const keyText of keyTexts) keys.set(keyText, Buffer.from(keyText, 'latin1'));
}

function firstValues(readSet: ReadSet, keys: readonly Buffer[]): Buffer[] {
  let bytes = 0;
  return keys.filter((key) => {
    const version = readSet.version(key);
    if (version?.value !== null) return false;
    bytes += version.valueBytes;
    return bytes <= MAX_VALUE_BYTES;
  });
}

function watchedValues(readSet: ReadSet, sources: RowSources): Buffer[] {
  const keys: Buffer[] = [];
  let bytes = 0;
  readSet.forEachWithoutValue((keyText, { key, valueBytes }) => {
    if (bytes + valueBytes > MAX_WATCHED_BYTES || !sources.isPreviousWatched(keyText)) return;
    bytes += valueBytes;
    keys.push(key);
  });
  return keys;
}

/** Loads keys, and returns other rows that are fetched in the same round trip. */
async function fetchRows(
  readSet: ReadSet,
  view: StoreView,
  keys: readonly Buffer[],
  otherRows: readonly Buffer[] = [],
): Promise<(Buffer | null)[]> {
  const some = keys.slice(0, KEYS_PER_TRIP);
  const rows = await view.reader.getMany([...some.map(currentKey), ...otherRows]);
  for (const [n, key] of some.entries()) readSet.remember(key, keyTextOf(key), view.versionIn(key, rows[n]!));
  if (keys.length > KEYS_PER_TRIP) await fetchRows(readSet, view, keys.slice(KEYS_PER_TRIP));
  return rows.slice(some.length);
}
