/** Writes what is applied to the engine, so that it is not only in memory, and tells when the engine takes nothing. */
import type { Store } from '../../store/store.ts';
import type { Clock } from '../clock.ts';
import type { Observer } from '../observer.ts';

export type WriteBackDependencies = {
  readonly clock: Clock;
  readonly observer: Observer;
  readonly fatal: (error: unknown) => void;
};

/**
 * Writing out may take as long as the limit for each portion of this size: a write that deletes a million keys is large
 * on every member, and no stall.
 */
const PORTION_BYTES = 4 << 20;

export class WriteBack {
  readonly #with: WriteBackDependencies;
  /** The write under way, with the ticks in which nothing was applied because of it; null while there is none. */
  #underWay: { idleTicks: number } | null = null;
  #isStalled = false;

  constructor(dependencies: WriteBackDependencies) {
    this.#with = dependencies;
  }

  /** Whether the engine takes no writes, so that what is committed cannot be applied. */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** Begins a write where there is something to write, and none is under way. Nothing waits for it. */
  start(store: Store): void {
    if (this.#underWay !== null || store.isWrittenOut) return;
    const { clock, observer, fatal } = this.#with;
    const startedMs = clock.nowMs();
    this.#underWay = { idleTicks: 0 };
    store.writeBack().then(() => {
      this.#underWay = null;
      observer.wroteOut((clock.nowMs() - startedMs) / 1000);
    }, fatal);
  }

  /** Notes that entries were applied: the engine holds up nothing. */
  entriesApplied(): void {
    if (this.#underWay !== null) this.#underWay.idleTicks = 0;
  }

  /**
   * Counts a tick. True when nothing was applied for `limitTicks` because the engine does not take what was applied
   * before. A large batch that is still being carried out is no such stall, nor is a slow engine that nothing waits
   * for.
   * @param isApplying whether entries wait to be applied
   */
  tick(limitTicks: number, store: Store, isApplying: boolean): boolean {
    if (this.#underWay !== null) this.#underWay.idleTicks = isApplying ? this.#underWay.idleTicks + 1 : 0;
    const idleTicks = this.#underWay?.idleTicks ?? 0;
    const isStalled =
      idleTicks >= limitTicks && idleTicks >= limitTicks * Math.ceil(store.unwrittenBytes / PORTION_BYTES);
    if (isStalled !== this.#isStalled) {
      const event = isStalled ? 'state_stalled' : 'state_goes_on';
      this.#with.observer.log('warn', event, { applied: store.appliedIndex });
    }
    this.#isStalled = isStalled;
    return isStalled;
  }
}
