/**
 * Splits oversized blocks (runs of consecutive keys with one count, see key-blocks.ts). A split has to read the block's
 * keys, so it runs in small background steps.
 */

import { currentKeyOf, currentTable, keyOfCurrent } from '../../engine/layout/row-keys.ts';
import type { ReadView } from '../../engine/store-view.ts';
import type { KeyBlocks } from './key-blocks.ts';

/** The byte limit of one step, because a key can be as large as a request. */
const STEP_BYTES = 1 << 20;

const EMPTY = Buffer.alloc(0);

/** Reads up to `maxRows` keys of an oversized block, and returns true if more work remains. Calls must not overlap. */
export async function splitBlockStep(blocks: KeyBlocks, readView: ReadView, maxRows: number): Promise<boolean> {
  // The split collects the changes that the view lacks.
  const split = blocks.beginSplit();
  if (split === null) return false;
  return readView(async ({ reader, revision, tombstones }) => {
    // The rows of tombstoned keys would be counted.
    if (!tombstones.isEmpty) {
      blocks.cancelSplit();
      return false;
    }
    const range = {
      from: currentKeyOf(split.from),
      to: split.to === null ? currentTable().to : currentKeyOf(split.to),
    };
    // One extra key shows where the last new block ends.
    const pieces = Math.floor((maxRows - 1) / split.size);
    const limit = pieces === 0 ? maxRows : pieces * split.size + 1;
    const rows = await reader.scan(range, { limit, maxBytes: STEP_BYTES, keysOnly: true });
    const [last] = await reader.scan(range, { limit: 1, reverse: true, keysOnly: true });
    const keys = rows.map(({ key }) => keyOfCurrent(key));
    blocks.endSplit(split, revision, keys, last === undefined ? EMPTY : keyOfCurrent(last.key));
    return true;
  });
}
