/** Writes applied changes to the storage engine (RocksDB), and detects when the engine stalls. */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Store } from '../../store/store.ts';
import type { Observer } from '../observer.ts';

export type WriteBackDependencies = {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly fatal: (error: unknown) => void;
};

/**
 * A write may take the stall limit once for each portion of this size. A large write, such as one that deletes a
 * million keys, is slow on every member and is not a stall.
 */
const PORTION_BYTES = 4 << 20;

export class WriteBack {
  readonly #deps: WriteBackDependencies;
  /** The write in progress and the number of ticks for which it has blocked applying. Null if there is none. */
  #underWay: { idleTicks: number } | null = null;
  #isStalled = false;

  constructor(dependencies: WriteBackDependencies) {
    this.#deps = dependencies;
  }

  /** Whether engine writes are stalled, so that committed entries cannot be applied. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** Starts a write if there are changes and no write is in progress. Does not wait for it. */
  start(store: Store): void {
    if (this.#underWay !== null || store.isWrittenBack) return;
    const { clock, observer, fatal } = this.#deps;
    const startedMs = clock.nowMs();
    this.#underWay = { idleTicks: 0 };
    store.writeBack().then(() => {
      this.#underWay = null;
      observer.wroteBack((clock.nowMs() - startedMs) / 1000);
    }, fatal);
  }

  /** Records that entries were applied, so the engine is not blocking progress. */
  entriesApplied(): void {
    if (this.#underWay !== null) this.#underWay.idleTicks = 0;
  }

  /**
   * Counts a tick. Returns true if an engine write has blocked applying for `limitTicks`. A large batch that is still
   * executing is not a stall, and neither is a slow write that nothing waits for.
   * @param isApplying whether entries are waiting to be applied
   */
  tick(limitTicks: number, store: Store, isApplying: boolean): boolean {
    if (this.#underWay !== null) this.#underWay.idleTicks = isApplying ? this.#underWay.idleTicks + 1 : 0;
    const idleTicks = this.#underWay?.idleTicks ?? 0;
    const isStalled =
      idleTicks >= limitTicks && idleTicks >= limitTicks * Math.ceil(store.unwrittenBytes / PORTION_BYTES);
    if (isStalled !== this.#isStalled) {
      const event = isStalled ? 'state_stalled' : 'state_resumed';
      this.#deps.observer.log('warn', event, { applied: store.appliedIndex });
    }
    this.#isStalled = isStalled;
    return isStalled;
  }
}
