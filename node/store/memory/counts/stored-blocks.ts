/**
 * Persists the counts of `KeyBlocks` in the engine, so that they survive a restart.
 *
 * A block is a run of consecutive keys with one count. The counts are stored as a log of rows (RocksDB key-value
 * pairs). Each store write appends one row with the changed blocks. The row also repeats some unchanged blocks, in
 * rotation, so that older rows can be deleted after a full round. Storing one row per block would cost as much as
 * writing the keys, because random inserts change hundreds of blocks per write.
 *
 * Row 0 is a copy of the metadata row that holds the applied index (meta.ts). Older releases and restores update the
 * original but not the copy. If the two differ, the counts are stale, so the store discards them and starts with a
 * single block. Because stale counts are detected, these rows need no new data format and can differ between members.
 */

import { encodeBlocks, firstBlockFrom, type KeyBlock, readBlocks } from '../../engine/block-counts.ts';
import type { EngineOperation, EngineReader, KeyRange } from '../../engine/engine.ts';
import { type Applied, putApplied } from '../../engine/layout/meta.ts';
import { blocksKey, blocksTable, earlierBlocksTable, numberOfBlocks } from '../../engine/layout/row-keys.ts';
import { keyAfter } from '../../keys/key-range.ts';
import { type BlockSizes, KeyBlocks } from './key-blocks.ts';

/** The minimum number of blocks that each row repeats, in addition to the changed blocks. */
const AGAIN_PER_ROW = 64;
const PAGE_ROWS = 1000;
const PAGE_BYTES = 1 << 20;

/** The stored rows are numbered [first, next). */
type List = { readonly first: number; readonly next: number };

export class StoredBlocks {
  readonly blocks: KeyBlocks;
  /** Null while the engine has no valid count rows. */
  #list: List | null;
  /**
   * The current round of repeating blocks. It began at row `since`, and has stored all blocks before the key `next`.
   */
  #rotation: { readonly since: number; readonly next: string };

  private constructor(blocks: KeyBlocks, list: List | null) {
    this.blocks = blocks;
    this.#list = list;
    this.#rotation = { since: list?.next ?? 1, next: '' };
  }

  static async open(reader: EngineReader, applied: Applied, sizes?: BlockSizes): Promise<StoredBlocks> {
    const { keyCount } = applied;
    const stored = await readStored(reader, applied, blocksTable());
    if (stored !== null) return new StoredBlocks(new KeyBlocks(stored.blocks, sizes), stored.list);
    const earlier = await readStored(reader, applied, earlierBlocksTable());
    if (earlier !== null) return new StoredBlocks(new KeyBlocks(earlier.blocks, sizes), null);
    const last = keyCount === 0 ? '' : null;
    return new StoredBlocks(new KeyBlocks([{ from: '', count: keyCount, last }], sizes), null);
  }

  /** The operations to add to the store's next write, which must include every change recorded in `blocks`. */
  operations(applied: Applied): EngineOperation[] {
    const operations: EngineOperation[] = [];
    const changed = this.blocks.takeChanged();
    if (this.#list === null) {
      for (const table of [earlierBlocksTable(), blocksTable()]) operations.push({ kind: 'DeleteRange', ...table });
    }
    if (this.#list === null || changed.size > 0) this.#append(operations, changed);
    operations.push({ kind: 'Put', key: blocksKey(0), value: putApplied(applied).value });
    return operations;
  }

  #append(operations: EngineOperation[], changed: ReadonlyMap<string, number | null>): void {
    const { blocks } = this.blocks.counts;
    const { first, next: number } = this.#list ?? { first: 1, next: 1 };
    const start = firstBlockFrom(blocks, this.#rotation.next);
    const end = start + (this.#list === null ? blocks.length : Math.max(AGAIN_PER_ROW, changed.size));
    const row = new Map(changed);
    for (const { from, count } of blocks.slice(start, end)) row.set(from, count);
    operations.push({ kind: 'Put', key: blocksKey(number), value: encodeBlocks(row) });
    const next = blocks[end];
    if (next !== undefined) {
      this.#list = { first, next: number + 1 };
      this.#rotation = { ...this.#rotation, next: next.from };
      return;
    }
    const { since } = this.#rotation;
    for (let old = first; old < since; old += 1) operations.push({ kind: 'Delete', key: blocksKey(old) });
    this.#list = { first: since, next: number + 1 };
    this.#rotation = { since: number + 1, next: '' };
  }
}

/** Returns null if the count rows are missing or stale. */
async function readStored(
  reader: EngineReader,
  applied: Applied,
  table: KeyRange,
): Promise<{ readonly blocks: readonly KeyBlock[]; readonly list: List } | null> {
  const copy = await reader.get(blocksKey(0, table));
  if (copy === null || !copy.equals(putApplied(applied).value)) return null;
  const counts = new Map<string, number>();
  const numbers: number[] = [];
  const { to } = table;
  for (let from = blocksKey(1, table); ;) {
    const rows = await reader.scan({ from, to }, { limit: PAGE_ROWS, maxBytes: PAGE_BYTES });
    const last = rows.at(-1);
    if (last === undefined) break;
    for (const { key, value } of rows) {
      numbers.push(numberOfBlocks(key));
      readBlocks(value, counts);
    }
    from = keyAfter(last.key);
  }
  const blocks = [...counts].map(([from, count]) => ({ from, count, last: null }));
  const keyCount = blocks.reduce((sum, { count }) => sum + count, 0);
  if (keyCount !== applied.keyCount || !counts.has('')) return null;
  blocks.sort((a, b) => (a.from < b.from ? -1 : 1));
  return { blocks, list: { first: numbers[0]!, next: numbers.at(-1)! + 1 } };
}
