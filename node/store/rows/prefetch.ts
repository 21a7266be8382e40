/**
 * Determines which rows (RocksDB key-value pairs) a batch needs, and fetches them from the engine in one round trip
 * before the batch executes. They are loaded into the `Draft`, the batch's in-memory state.
 */

import { namesKeys } from '../commands.ts';
import type { EngineReader } from '../engine.ts';
import type { Draft } from '../execute/draft.ts';
import { isLargeDelete } from '../execute/execute-follow.ts';
import type { Command, CommittedEntry, TxnOperation } from '../types.ts';
import { currentKey } from './row-keys.ts';
import type { Version } from './row-values.ts';

/** The user keys whose newest version is needed, and those whose value is needed too. */
type KeyRows = { readonly keys: Map<string, Buffer>; readonly values: Buffer[] };

/**
 * Where to look up rows. The draft's own reader is not used, because it would first write all applied changes to the
 * engine.
 */
export type RowSources = {
  /** The newest version of a key: null if it does not exist, undefined if the engine must be read. */
  version(keyText: string, key: Buffer): Version | null | undefined;
  /** The row of an idempotent result: null if it does not exist, undefined if the engine must be read. */
  answer(rowKeyText: string): Buffer | null | undefined;
  readonly engine: EngineReader;
};

/**
 * Loads into `draft` all single keys that the entries name, the values that they need, and their idempotent results.
 */
export async function prefetch(draft: Draft, entries: readonly CommittedEntry[], sources: RowSources): Promise<void> {
  const rows: KeyRows = { keys: new Map(), values: [] };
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
  if (rows.values.length > 0) await draft.loadValues(rows.values);
}

/** Like `prefetch`, for a single command that does not go through the log. */
export async function prefetchCommand(draft: Draft, command: Command): Promise<void> {
  const rows: KeyRows = { keys: new Map(), values: [] };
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
      addAll(rows, command.failure);
      return;
    case 'Replay':
      if (!isLargeDelete(command)) for (const { item } of command.events) addKey(rows, item.key, false);
      return;
    default:
      command satisfies never;
  }
}

function addAll(rows: KeyRows, operations: readonly TxnOperation[]): void {
  for (const operation of operations) addRowsOf(rows, operation);
}

function addKey(rows: KeyRows, key: Buffer, withValue: boolean): void {
  rows.keys.set(key.toString('latin1'), key);
  if (withValue) rows.values.push(key);
}
