/**
 * The work on the store beside applying, for which no client waits: what compactions have given up is erased, what large
 * deletes have left is settled, which keys there are is learnt, and disk space is given back. All but the last goes in small
 * steps on the main thread.
 */
import type { Store } from '../../store/store.ts';
import { SpaceReclaimer, type SpaceReclaimerDependencies } from '../disk/space-reclaimer.ts';

export type HousekeepingDependencies = SpaceReclaimerDependencies & {
  /** The store that is in use; null while there is none. */
  readonly store: () => Store | null;
};

/** One kind of work. No second run of it begins while one is under way. */
type Work = { readonly step: (store: Store) => Promise<boolean>; underWay: Promise<void> | null };

const ROWS_PER_STEP = 1000;
/** Each is some ten microseconds of the main thread, for which others wait. */
const KEYS_PER_SETTLE_STEP = 250;

export class Housekeeping {
  readonly #with: HousekeepingDependencies;
  readonly #reclaimer: SpaceReclaimer;
  readonly #learning: Work = { step: (store) => store.learnKeysStep(ROWS_PER_STEP), underWay: null };
  readonly #settling: Work = { step: (store) => store.settleStep(KEYS_PER_SETTLE_STEP), underWay: null };
  readonly #erasing: Work = {
    step: async (store) => {
      const { erasedEvents } = store;
      const hasMore = await store.compactStep(ROWS_PER_STEP);
      // Where keys were only added there is nothing to give back, and to look for it would write the whole store anew.
      if (store.erasedEvents > erasedEvents) this.#reclaimer.erased();
      return hasMore;
    },
    underWay: null,
  };

  constructor(dependencies: HousekeepingDependencies) {
    this.#with = dependencies;
    this.#reclaimer = new SpaceReclaimer(dependencies);
  }

  /** Begins what is due. */
  tick(isSpaceLow: boolean): void {
    // Disk space is given back after history is erased, not during it, because then there is more to give back.
    if (this.#erasing.underWay === null) this.#reclaimer.tick(isSpaceLow);
    void this.#run(this.#erasing);
    void this.#run(this.#learning);
    void this.#run(this.#settling);
  }

  /** Resolves when the history that compactions have given up so far is erased. */
  async erase(): Promise<void> {
    // History is kept from before a large delete on until it has all events of that.
    await this.#run(this.#settling);
    await this.#run(this.#erasing);
    // It runs a second time, because one that was under way may have begun before the last compaction.
    await this.#run(this.#erasing);
  }

  /**
   * Gives back all disk space that can be given back, at once.
   *
   * @returns how much more free space it would have taken; 0 when all was done
   * @throws RequestError while no work may begin
   */
  reclaim(): Promise<number> {
    return this.#reclaimer.reclaim();
  }

  /** Lets no work begin until `goOn`. Resolves when none is under way, so that the engine may be closed. */
  async hold(): Promise<void> {
    const reclaimerRests = this.#reclaimer.hold();
    for (const { underWay } of [this.#erasing, this.#learning, this.#settling]) await underWay;
    await reclaimerRests;
  }

  resume(): void {
    this.#reclaimer.resume();
  }

  #run(work: Work): Promise<void> {
    work.underWay ??= this.#repeat(work.step).finally(() => {
      work.underWay = null;
    });
    return work.underWay;
  }

  async #repeat(step: Work['step']): Promise<void> {
    const store = this.#with.store();
    try {
      while (store !== null && !this.#reclaimer.isHeld && (await step(store)));
    } catch (error) {
      this.#with.fatal(error);
    }
  }
}
