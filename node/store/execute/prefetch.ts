/**
 * Determines which rows (RocksDB key-value pairs) a batch needs, and fetches them from the engine in one round trip
 * before the batch executes. They are loaded into the batch's `ReadSet`.
 */

import { namesKeys } from '../commands.ts';
import { currentKey } from '../layout/row-keys.ts';
import type { Version } from '../layout/row-values.ts';
import { satisfies } from '../reads/compare.ts';
import type { ReadView, StoreView } from '../store-view.ts';
import type { Command, CommittedEntry, Compare, Txn, TxnOperation } from '../types.ts';
import { isLargeDelete } from './execute-follow.ts';
import { needsValue } from './execute-key.ts';
import { keyTextOf, type ReadSet } from './read-set.ts';
import type { WriteBatch } from './write-batch.ts';

type KeyRows = {
  /** The user keys whose newest version is needed. */
  readonly keys: Map<string, Buffer>;
  /** The keys whose value is needed too. */
  readonly values: Buffer[];
  /** The values that are needed only if a comparison fails. A Kubernetes update then reads its key, but rarely fails. */
  readonly onFailure: { readonly compares: readonly Compare[]; readonly values: readonly Buffer[] }[];
};

/** Limits the previous values that a batch loads for watches. The watches look up the rest, one revision at a time. */
const MAX_WATCHED_BYTES = 1 << 20;
/** Further values are loaded when they are used. */
const MAX_VALUE_BYTES = 4 << 20;
/** A batch ends with the entry that reaches this many keys, or this size of idempotent results. */
const MAX_KEYS = 5000;
const MAX_RESULT_BYTES = 8 << 20;
const KEYS_PER_TRIP = 2048;
/** Kept small, because the size of a result is unknown until it is read. */
const RESULTS_PER_TRIP = 4;

/** Where to look up rows. The batch's own view is not used, because opening it writes all buffered changes. */
export type RowSources = {
  /**
   * The newest version of a key: null if it does not exist, undefined if the engine must be read. If the version lacks
   * its value, the engine has it.
   */
  version(keyText: string, key: Buffer): Version | null | undefined;
  /** The row of an idempotent result: null if it does not exist, undefined if the engine must be read. */
  storedResult(rowKeyText: string): Buffer | null | undefined;
  /** Whether a watch wants the key's previous value with each event. */
  isPreviousWatched(keyText: string): boolean;
  /** Reads the state that the engine has, which is current for the rows that are not in memory. */
  readonly readWritten: ReadView;
};

/**
 * Loads into `batch` all single keys that the entries name, the known keys of the leases that they end, their idempotent
 * results, and the first values that they need.
 *
 * @returns the entries that can be executed, which include at least the first
 */
export async function prefetch(
  batch: WriteBatch,
  entries: readonly CommittedEntry[],
  sources: RowSources,
): Promise<readonly CommittedEntry[]> {
  const rows = noRows();
  const storedResults: ResultRow[] = [];
  const [current, previous] = batch.storedResults.window.storedResults;
  const largestResultBytes = current.sizeBytes + previous.sizeBytes;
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
    if (storedResults.length >= RESULTS_PER_TRIP && storedResults.length * largestResultBytes > MAX_RESULT_BYTES) {
      await fetch([], storedResults.splice(0));
    }
    if (rows.keys.size >= MAX_KEYS || batch.heldBytes >= MAX_RESULT_BYTES) break;
    count += 1;
    if (proposal === null) continue;
    addRowsOf(rows, proposal.command);
    addKeysOfEndedLeases(rows, batch, proposal.command);
    if (proposal.idempotency === null) continue;
    const { key } = proposal.idempotency;
    for (const { generation, rowKey } of batch.storedResults.rowKeys(key)) {
      const row = sources.storedResult(rowKey.toString('latin1'));
      if (row === undefined) storedResults.push({ key, generation, rowKey });
      else if (row !== null) batch.storedResults.remember(key, generation, row);
    }
  }
  const keys: Buffer[] = [];
  rows.keys.forEach((key, keyText) => {
    const version = sources.version(keyText, key);
    if (version === undefined) keys.push(key);
    else batch.remember(key, keyText, version);
  });
  if (keys.length > 0 || storedResults.length > 0) await fetch(keys, storedResults);
  for (const { compares, values } of rows.onFailure) {
    if (!compares.every((compare) => isLikelyToHold(batch, compare))) for (const key of values) rows.values.push(key);
  }
  addWatchedValues(rows, batch, sources);
  const valueKeys = firstValues(batch, rows);
  if (valueKeys.length > 0) await sources.readWritten(({ reader }) => batch.loadValues(valueKeys, reader));
  return count === entries.length ? entries : entries.slice(0, count);
}

function firstValues(readSet: ReadSet, { values }: KeyRows): Buffer[] {
  let bytes = 0;
  return values.filter((key) => {
    const version = readSet.version(key);
    if (version?.value !== null) return false;
    bytes += version.valueBytes;
    return bytes <= MAX_VALUE_BYTES;
  });
}

/** Whether the comparison holds at the start of the batch. An earlier entry of the batch can change that. */
function isLikelyToHold(readSet: ReadSet, compare: Compare): boolean {
  return compare.rangeEnd === null && compare.target !== 'Value' && satisfies(compare, readSet.version(compare.key));
}

function addWatchedValues({ values }: KeyRows, readSet: ReadSet, sources: RowSources): void {
  let bytes = 0;
  readSet.forEachWithoutValue((keyText, { key, valueBytes }) => {
    if (bytes + valueBytes > MAX_WATCHED_BYTES || !sources.isPreviousWatched(keyText)) return;
    bytes += valueBytes;
    values.push(key);
  });
}

function noRows(): KeyRows {
  return { keys: new Map(), values: [], onFailure: [] };
}

/** Like `prefetch`, for a single command that does not go through the log. */
export async function prefetchCommand(readSet: ReadSet, command: Command): Promise<void> {
  const rows = noRows();
  addRowsOf(rows, command);
  if (rows.keys.size > 0) await fetchRows(readSet, await readSet.view(), [...rows.keys.values()]);
  if (rows.values.length > 0) await readSet.loadValues(firstValues(readSet, rows));
}

type ResultRow = { readonly key: string; readonly generation: number; readonly rowKey: Buffer };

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

function addRowsOf(rows: KeyRows, command: Command): void {
  if (!namesKeys(command)) return;
  switch (command.kind) {
    case 'Put':
    case 'DeleteRange':
    case 'Range':
      if (command.kind === 'Put' || command.rangeEnd === null) addKey(rows, command.key, needsValue(command));
      return;
    case 'Txn':
      for (const compare of command.compares) {
        if (compare.rangeEnd === null) addKey(rows, compare.key, compare.target === 'Value');
      }
      addAll(rows, command.success);
      return addFailureBranch(rows, command);
    case 'Replay':
      if (!isLargeDelete(command)) for (const { item } of command.events) addKey(rows, item.key, false);
      return;
    default:
      command satisfies never;
  }
}

function addKeysOfEndedLeases({ keys }: KeyRows, batch: WriteBatch, command: Command): void {
  if (command.kind !== 'LeaseRevoke' && command.kind !== 'LeaseExpire') return;
  for (const { id } of command.kind === 'LeaseRevoke' ? [command] : command.leases) {
    for (const keyText of batch.knownLeaseKeys(id) ?? []) keys.set(keyText, Buffer.from(keyText, 'latin1'));
  }
}

function addFailureBranch({ keys, onFailure }: KeyRows, { compares, failure }: Txn): void {
  const values: Buffer[] = [];
  addAll({ keys, values, onFailure }, failure);
  if (values.length > 0) onFailure.push({ compares, values });
}

function addAll(rows: KeyRows, operations: readonly TxnOperation[]): void {
  for (const operation of operations) addRowsOf(rows, operation);
}

function addKey(rows: KeyRows, key: Buffer, withValue: boolean): void {
  rows.keys.set(key.toString('latin1'), key);
  if (withValue) rows.values.push(key);
}
