/**
 * Determines which rows (RocksDB key-value pairs) a batch needs, and fetches them from the engine in one round trip
 * before the batch executes. They are loaded into the `Draft`, the batch's in-memory state.
 */

import { namesKeys } from '../commands.ts';
import type { EngineReader } from '../engine.ts';
import { satisfies } from '../execute/compare.ts';
import type { Draft } from '../execute/draft.ts';
import { isLargeDelete } from '../execute/execute-follow.ts';
import type { Command, CommittedEntry, Compare, Txn, TxnOperation } from '../types.ts';
import { currentKey } from './row-keys.ts';
import type { Version } from './row-values.ts';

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

/**
 * Where to look up rows. The draft's own reader is not used, because it would first write all applied changes to the
 * engine.
 */
export type RowSources = {
  /**
   * The newest version of a key: null if it does not exist, undefined if the engine must be read. If the version lacks
   * its value, the engine has it.
   */
  version(keyText: string, key: Buffer): Version | null | undefined;
  /** The row of an idempotent result: null if it does not exist, undefined if the engine must be read. */
  answer(rowKeyText: string): Buffer | null | undefined;
  /** Whether a watch wants the key's previous value with each event. */
  isPreviousWatched(keyText: string): boolean;
  readonly engine: EngineReader;
};

/**
 * Loads into `draft` all single keys that the entries name, the values that they need, and their idempotent results.
 */
export async function prefetch(draft: Draft, entries: readonly CommittedEntry[], sources: RowSources): Promise<void> {
  const rows = noRows();
  const answers: ResultRow[] = [];
  for (const { proposal } of entries) {
    if (proposal === null) continue;
    addRowsOf(rows, proposal.command);
    if (proposal.idempotency === null) continue;
    const { key } = proposal.idempotency;
    for (const { generation, rowKey } of draft.answers.rowKeys(key)) {
      const row = sources.answer(rowKey.toString('latin1'));
      if (row === undefined) answers.push({ key, generation, rowKey });
      else if (row !== null) draft.answers.remember(key, generation, row);
    }
  }
  const keys: Buffer[] = [];
  rows.keys.forEach((key, keyText) => {
    const version = sources.version(keyText, key);
    if (version === undefined) keys.push(key);
    else draft.rememberVersion(key, keyText, version);
  });
  if (keys.length > 0 || answers.length > 0) await fetchRows(draft, sources.engine, keys, answers);
  for (const { compares, values } of rows.onFailure) {
    if (!compares.every((compare) => isLikelyToHold(draft, compare))) for (const key of values) rows.values.push(key);
  }
  addWatchedValues(rows, draft, sources);
  if (rows.values.length > 0) await draft.loadValues(rows.values, sources.engine);
}

/** Loads the values for a transaction's failure branch, in case `prefetch` expected the transaction to succeed. */
export function fetchFailureValues(draft: Draft, { failure }: Txn): Promise<void> {
  const rows = noRows();
  addAll(rows, failure);
  return draft.loadValues(rows.values);
}

/** Whether the comparison holds at the start of the batch. An earlier entry of the batch can change that. */
function isLikelyToHold(draft: Draft, compare: Compare): boolean {
  return compare.rangeEnd === null && compare.target !== 'Value' && satisfies(compare, draft.version(compare.key));
}

function addWatchedValues({ values }: KeyRows, draft: Draft, sources: RowSources): void {
  let bytes = 0;
  draft.forEachWithoutValue((keyText, { key, valueBytes }) => {
    if (bytes + valueBytes > MAX_WATCHED_BYTES || !sources.isPreviousWatched(keyText)) return;
    bytes += valueBytes;
    values.push(key);
  });
}

function noRows(): KeyRows {
  return { keys: new Map(), values: [], onFailure: [] };
}

/** Like `prefetch`, for a single command that does not go through the log. */
export async function prefetchCommand(draft: Draft, command: Command): Promise<void> {
  const rows = noRows();
  addRowsOf(rows, command);
  if (rows.keys.size > 0) await fetchRows(draft, draft.reader, [...rows.keys.values()], NO_RESULTS);
  if (rows.values.length > 0) await draft.loadValues(rows.values);
}

type ResultRow = { readonly key: string; readonly generation: number; readonly rowKey: Buffer };

const NO_RESULTS: readonly ResultRow[] = [];

async function fetchRows(
  draft: Draft,
  reader: EngineReader,
  keys: readonly Buffer[],
  answers: readonly ResultRow[],
): Promise<void> {
  const rows = await reader.getMany([...keys.map(currentKey), ...answers.map(({ rowKey }) => rowKey)]);
  for (let n = 0; n < keys.length; n += 1) draft.remember(keys[n]!, rows[n]!);
  answers.forEach(({ key, generation }, n) => {
    const row = rows[keys.length + n];
    if (row) draft.answers.remember(key, generation, row);
  });
}

function addRowsOf(rows: KeyRows, command: Command): void {
  if (!namesKeys(command)) return;
  switch (command.kind) {
    case 'Put':
      return addKey(rows, command.key, command.returnPrevious || command.value === 'Keep');
    case 'DeleteRange':
      if (command.rangeEnd === null) addKey(rows, command.key, command.returnPrevious);
      return;
    case 'Range':
      if (command.rangeEnd === null) addKey(rows, command.key, !command.keysOnly && !command.countOnly);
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
