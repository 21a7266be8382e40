/**
 * Runs reads on an engine snapshot, concurrently with `Store.apply`. Two in-memory structures are captured with the
 * snapshot: the key counts, and the range tombstones (deleted ranges whose keys the engine still has).
 */
import type { Engine, KeyRange } from '../engine.ts';
import type { Stored } from '../execute/draft.ts';
import { withoutRanges } from '../rows/masked-source.ts';
import { type Applied, appliedRowKey, decodeApplied } from '../rows/meta.ts';
import type { RangeTombstones } from '../rows/range-tombstones.ts';
import { RevisionSource } from '../rows/revision-source.ts';
import { keyOfAttachment } from '../rows/row-keys.ts';
import { CurrentSource, type RowSource } from '../rows/row-source.ts';
import type { StoredBlocks } from '../rows/stored-blocks.ts';
import type { WriteBuffer } from '../rows/write-buffer.ts';
import { assertReadable } from './range-read.ts';

const ATTACHED_KEYS_PER_PAGE = 1000;

export class SnapshotReads {
  readonly #engine: Engine;
  readonly #writeBuffer: Pick<WriteBuffer, 'write'>;
  readonly #storedBlocks: StoredBlocks;
  readonly #tombstones: RangeTombstones;

  constructor(
    engine: Engine,
    writeBuffer: Pick<WriteBuffer, 'write'>,
    storedBlocks: StoredBlocks,
    tombstones: RangeTombstones,
  ) {
    this.#engine = engine;
    this.#writeBuffer = writeBuffer;
    this.#storedBlocks = storedBlocks;
    this.#tombstones = tombstones;
  }

  /**
   * @param revision the revision that `source` reads; 0 means the newest
   * @throws StoreError with `compacted` or `future_revision`
   */
  async read<T>(
    revision: number,
    read: (source: RowSource, applied: Applied, stored: Stored) => Promise<T>,
  ): Promise<T> {
    await this.#writeBuffer.write();
    const snapshot = this.#engine.snapshot();
    const countsFor = this.#storedBlocks.inSnapshot();
    const tombstonedAt = this.#tombstones.inSnapshot();
    try {
      const applied = decodeApplied((await snapshot.get(appliedRowKey))!);
      assertReadable(revision, applied);
      const counts = countsFor(applied);
      const isNewest = revision === 0 || revision === applied.revision;
      const source = isNewest
        ? new CurrentSource(snapshot, applied.keyCount, [], counts, tombstonedAt(applied.revision))
        : withoutRanges(new RevisionSource(snapshot, revision, []), tombstonedAt(revision));
      return await read(source, applied, {
        reader: snapshot,
        blocks: { counts },
        tombstonedAt,
        prewrite: null,
      });
    } finally {
      await snapshot.close();
    }
  }

  /**
   * Calls `visit` with the keys in this part of the lease-to-key index, in chunks. An exception from `visit` stops the
   * iteration.
   */
  visitAttachedKeys(rows: KeyRange, visit: (keys: readonly Buffer[]) => void): Promise<void> {
    return this.read(0, async (_source, applied, { reader, tombstonedAt }) => {
      const tombstoned = tombstonedAt(applied.revision);
      for await (const page of reader.pages(rows, { pageRows: ATTACHED_KEYS_PER_PAGE, keysOnly: true })) {
        const keys = page.map(({ key }) => keyOfAttachment(key));
        visit(keys.filter((key) => !tombstoned.includes(key)));
      }
    });
  }
}
