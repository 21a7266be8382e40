/**
 * Detects a stall of the storage engine (RocksDB): entries wait to be applied, and the same write is still in progress.
 * The write's purpose does not matter, because the engine performs one at a time.
 */

import { type EngineOperation, operationBytes } from '../../store/engine/index.ts';
import type { Store } from '../../store/store.ts';
import type { Observer } from '../api/observer.ts';

/** A write may take the stall limit once for each portion of this size, because it is then slow on every member. */
const PORTION_BYTES = 4 << 20;

export class EngineStall {
  readonly #observer: Observer;
  /** The write that has blocked applying, and for how long. */
  #blocking: { readonly write: readonly EngineOperation[]; ticks: number } | null = null;
  #isStalled = false;

  constructor(observer: Observer) {
    this.#observer = observer;
  }

  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** Records that entries were applied, so the engine is not blocking progress. */
  entriesApplied(): void {
    this.#blocking = null;
  }

  /**
   * Counts a tick. Returns true if one write has blocked applying for `limitTicks`. A large batch that is still
   * executing is not a stall, and neither is a slow write that nothing waits for.
   * @param isApplying whether entries are waiting to be applied
   */
  tick(limitTicks: number, store: Store, isApplying: boolean): boolean {
    const write = isApplying ? store.writeInProgress : null;
    if (write !== this.#blocking?.write) this.#blocking = write && { write, ticks: 0 };
    const ticks = this.#blocking === null ? 0 : ++this.#blocking.ticks;
    const isStalled = write !== null && ticks >= limitTicks && ticks >= limitTicks * countPortions(write);
    if (isStalled !== this.#isStalled)
      this.#observer.log('warn', isStalled ? 'state_stalled' : 'state_resumed', { applied: store.appliedIndex });
    this.#isStalled = isStalled;
    return isStalled;
  }
}

function countPortions(write: readonly EngineOperation[]): number {
  return Math.ceil(write.reduce((bytes, operation) => bytes + operationBytes(operation), 0) / PORTION_BYTES);
}
