/**
 * The store's maintenance on one member, in bounded steps (server/state/housekeeping.ts runs them). No step changes the
 * replicated state, so each member takes them at its own pace.
 */

import type { IsolatedEngine } from './engine/isolated-engine.ts';
import type { Meta } from './engine/layout/meta.ts';
import type { Thresholds } from './engine/thresholds.ts';
import type { WriteBuffer } from './engine/write-buffer.ts';
import type { Compaction } from './history/compaction.ts';
import type { RangeTombstones } from './history/range-tombstones.ts';
import type { AbsentRows } from './memory/absent-rows.ts';
import { splitBlockStep } from './memory/counts/block-splitter.ts';
import type { PrefixUsage } from './memory/counts/prefix-usage.ts';
import type { StoredBlocks } from './memory/counts/stored-blocks.ts';
import type { RangeLoader } from './memory/ranges/range-loader.ts';
import type { WatchHub } from './watch/watch-hub.ts';

type StoreParts = {
  readonly meta: () => Meta;
  readonly engine: IsolatedEngine;
  readonly writeBuffer: WriteBuffer;
  readonly compaction: Compaction;
  readonly tombstones: RangeTombstones;
  readonly storedBlocks: StoredBlocks;
  readonly absent: AbsentRows;
  readonly loader: RangeLoader;
  readonly usage: PrefixUsage;
  readonly hub: WatchHub;
  readonly keysPerSplit: number;
  readonly thresholds: Thresholds;
};

export class BackgroundSteps {
  readonly #parts: StoreParts;

  constructor(parts: StoreParts) {
    this.#parts = parts;
  }

  /**
   * Deletes some compacted history. Processes up to `maxRows` events, and returns true if more remain. Calls must not
   * overlap.
   */
  compactStep(maxRows: number): Promise<boolean> {
    const { meta, tombstones, compaction, hub } = this.#parts;
    const revision = Math.min(meta().applied.compactedRevision, tombstones.pending.completeRevision);
    return compaction.step(revision, maxRows, hub.largeValueRevision);
  }

  /**
   * Converts up to `maxKeys` tombstoned keys to delete events, and returns true if more remain. It must be called
   * repeatedly, because watches on these keys wait for the events.
   *
   * A step first splits the tombstones for at most one narrow watch. The number of steps therefore bounds the extra
   * work, however many watches wait.
   */
  settleStep(maxKeys: number): Promise<boolean> {
    const { tombstones, hub, keysPerSplit, thresholds } = this.#parts;
    const convert = () => tombstones.step(Math.min(maxKeys, thresholds.maxHeldEvents));
    return hub.waiting.serveNext(keysPerSplit)?.then(convert) ?? convert();
  }

  /**
   * Builds the filter of absent keys, the block counts or the quota usage. Reads up to `maxRows` rows, and returns true
   * if more work remains. Calls must not overlap.
   */
  async indexKeysStep(maxRows: number): Promise<boolean> {
    const { meta, writeBuffer, usage, tombstones, storedBlocks, absent } = this.#parts;
    const { readView } = writeBuffer;
    if (await usage.countStep(readView, maxRows)) return true;
    // A filter that included the rows of tombstoned keys would soon need to be rebuilt.
    if (!tombstones.pending.isEmpty) return false;
    // Both take a step, because a large delete must scan the unsplit blocks, and filling the filter can take minutes.
    const hasSplit = await splitBlockStep(storedBlocks.blocks, readView, maxRows);
    await this.#saveSplitBlocks();
    return (await absent.fillStep(meta().applied, maxRows)) || hasSplit;
  }

  /** Loads up to `maxRows` keys into the range cache, and returns true if more may remain. Calls must not overlap. */
  loadCacheStep(maxRows: number): Promise<boolean> {
    const { writeBuffer, loader } = this.#parts;
    return loader.step(writeBuffer.readView, maxRows);
  }

  /** Split blocks reach the engine and its views with the next write, but an idle store makes no writes. */
  async #saveSplitBlocks(): Promise<void> {
    const { engine, writeBuffer, storedBlocks } = this.#parts;
    if (!storedBlocks.blocks.hasChanged || !writeBuffer.isEmpty) return;
    await engine.write(({ meta }) =>
      writeBuffer.isEmpty ? [storedBlocks.operations(meta.applied), { counts: storedBlocks.blocks.counts }] : [[]],
    );
  }
}
