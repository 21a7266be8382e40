/**
 * Splits oversized blocks (runs of consecutive keys with one count, see key-blocks.ts). A split has to read the block's
 * keys, so it runs in small background steps.
 */

import type { EngineReader } from '../../engine/engine.ts';
import { currentKeyOf, currentTable, keyOfCurrent } from '../../engine/layout/row-keys.ts';
import type { ReadView } from '../../engine/store-view.ts';
import type { KeyBlocks, Split } from './key-blocks.ts';

/** The byte limit of one step, because a key can be as large as a request. */
const STEP_BYTES = 1 << 20;

const EMPTY = Buffer.alloc(0);

/** Reads up to `maxRows` keys of an oversized block, and returns true if more work remains. Calls must not overlap. */
export async function splitBlockStep(blocks: KeyBlocks, readView: ReadView, maxRows: number): Promise<boolean> {
  const split = blocks.nextSplit();
  if (split === null) return false;
  let hasTombstones = false;
  await blocks.fill.step(
    readView,
    split,
    async ({ reader, tombstones }) => {
      // The rows of tombstoned keys would be counted.
      hasTombstones = !tombstones.isEmpty;
      return hasTombstones ? null : readBlock(reader, split, maxRows);
    },
    ({ keys, lastKey }, changes) => blocks.split(split, keys, lastKey, changes),
  );
  return !hasTombstones;
}

/** The first keys of a block, and its last one. They cover the whole block, because the last new block takes the rest. */
async function readBlock(reader: EngineReader, { from, to, size }: Split, maxRows: number) {
  const range = { from: currentKeyOf(from), to: to === null ? currentTable().to : currentKeyOf(to) };
  // One extra key shows where the last new block ends.
  const pieces = Math.floor((maxRows - 1) / size);
  const limit = pieces === 0 ? maxRows : pieces * size + 1;
  const rows = await reader.scan(range, { limit, maxBytes: STEP_BYTES, keysOnly: true });
  const [last] = await reader.scan(range, { limit: 1, reverse: true, keysOnly: true });
  const keys = rows.map(({ key }) => keyOfCurrent(key));
  return { keys, lastKey: last === undefined ? EMPTY : keyOfCurrent(last.key), to };
}
