/**
 * Splits oversized blocks (runs of consecutive keys with one count, see key-blocks.ts). A split has to read the block's
 * keys, so it runs in small background steps.
 */
import type { Engine } from '../engine.ts';
import type { KeyBlocks } from './key-blocks.ts';
import { appliedRowKey, decodeApplied } from './meta.ts';
import { currentKeyOf, currentTable, keyOfCurrent } from './row-keys.ts';
import type { WriteBuffer } from './write-buffer.ts';

/** The byte limit of one step, because a key can be as large as a request. */
const STEP_BYTES = 1 << 20;

const EMPTY = Buffer.alloc(0);

export class BlockSplitter {
  readonly #engine: Engine;
  readonly #writeBuffer: Pick<WriteBuffer, 'write'>;
  readonly #blocks: KeyBlocks;

  constructor(engine: Engine, writeBuffer: Pick<WriteBuffer, 'write'>, blocks: KeyBlocks) {
    this.#engine = engine;
    this.#writeBuffer = writeBuffer;
    this.#blocks = blocks;
  }

  /**
   * Reads up to `maxRows` keys of an oversized block, and returns true if more work remains. Calls must not overlap.
   */
  async step(maxRows: number): Promise<boolean> {
    const split = this.#blocks.beginSplit();
    if (split === null) return false;
    // Write buffered changes, so that the snapshot includes them. `split` collects the changes made after that.
    await this.#writeBuffer.write();
    const snapshot = this.#engine.snapshot();
    try {
      const { revision } = decodeApplied((await snapshot.get(appliedRowKey))!);
      const range = {
        from: currentKeyOf(split.from),
        to: split.to === null ? currentTable().to : currentKeyOf(split.to),
      };
      // One extra key shows where the last new block ends.
      const pieces = Math.floor((maxRows - 1) / split.size);
      const limit = pieces === 0 ? maxRows : pieces * split.size + 1;
      const rows = await snapshot.scan(range, { limit, maxBytes: STEP_BYTES, keysOnly: true });
      const [last] = await snapshot.scan(range, { limit: 1, reverse: true, keysOnly: true });
      const keys = rows.map(({ key }) => keyOfCurrent(key));
      this.#blocks.endSplit(split, revision, keys, last === undefined ? EMPTY : keyOfCurrent(last.key));
    } finally {
      await snapshot.close();
    }
    return true;
  }
}
