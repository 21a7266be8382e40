/**
 * Background work on the store: erasing compacted history, converting range tombstones to delete events, building key
 * counts and filters, loading the range cache, and reclaiming disk space. Everything except reclaiming runs in small
 * steps on the event loop.
 */
import type { Admission } from '../../admission/admission.ts';
import type { Store } from '../../store/store.ts';
import { SpaceReclaimer, type SpaceReclaimerDependencies } from '../disk/space-reclaimer.ts';

export type HousekeepingDependencies = SpaceReclaimerDependencies & {
  /** The current store, or null if there is none. */
  readonly store: () => Store | null;
  readonly throttleForClients: Admission['throttleForClients'];
};

/** One kind of background work. Its runs do not overlap. */
type Work = { readonly step: (store: Store) => Promise<boolean>; underWay: Promise<void> | null };

/** Each key blocks the event loop for tens of microseconds. */
const KEYS_PER_SETTLE_STEP = 250;

export class Housekeeping {
  readonly #deps: HousekeepingDependencies;
  readonly #reclaimer: SpaceReclaimer;
  readonly #indexing: Work = {
    step: (store) => store.background.indexKeysStep(store.thresholds.rowsPerStep),
    underWay: null,
  };
  readonly #loading: Work = { step: (store) => this.#loadAndRest(store), underWay: null };
  readonly #settling: Work = { step: (store) => store.background.settleStep(KEYS_PER_SETTLE_STEP), underWay: null };
  readonly #erasing: Work = {
    step: async (store) => {
      const { erasedEvents, erasedRevision } = store.compaction;
      const { clock, observer } = this.#deps;
      const compaction = this.#compaction ?? { startedMs: clock.nowMs(), erasedEvents: 0 };
      const hasMore = await store.background.compactStep(store.thresholds.rowsPerStep);
      const erased = store.compaction.erasedEvents - erasedEvents;
      if (erased > 0) this.#reclaimer.erased(erased / Math.max(1, store.keyCount));
      compaction.erasedEvents += erased;
      const hasFinished = store.compaction.erasedRevision > erasedRevision;
      this.#compaction = hasMore && !hasFinished ? compaction : null;
      if (hasFinished) {
        observer.log('info', 'compaction_finished', {
          revision: store.compaction.erasedRevision,
          erased_events: compaction.erasedEvents,
          duration_ms: Math.round(clock.nowMs() - compaction.startedMs),
        });
      }
      return hasMore;
    },
    underWay: null,
  };

  /** The history compaction in progress. */
  #compaction: { readonly startedMs: number; erasedEvents: number } | null = null;
  #endRest: (() => void) | null = null;

  constructor(dependencies: HousekeepingDependencies) {
    this.#deps = dependencies;
    this.#reclaimer = new SpaceReclaimer(dependencies);
  }

  /** Starts the work that is due. */
  tick(isSpaceLow: boolean): void {
    const store = this.#deps.store();
    if (store?.isSettled) this.#reclaimer.keysDeleted(store.takeDeletedKeys());
    // Reclaim disk space after erasing has finished, when there is more to reclaim.
    if (this.#erasing.underWay === null) this.#reclaimer.tick(isSpaceLow);
    void this.#run(this.#erasing);
    void this.#run(this.#indexing);
    void this.#run(this.#loading);
    void this.#run(this.#settling);
  }

  /** Resolves when all history compacted so far has been erased. */
  async erase(): Promise<void> {
    // A large delete creates its per-key events in the background. History cannot be erased past it until they all
    // exist.
    await this.#run(this.#settling);
    await this.#run(this.#erasing);
    // Run again, because a run in progress may have started before the last compaction.
    await this.#run(this.#erasing);
  }

  /**
   * Reclaims as much disk space as possible, immediately.
   *
   * @returns the additional free space that would have been needed, or 0 if everything was reclaimed
   * @throws RequestError while the work is paused
   */
  reclaim(): Promise<number> {
    return this.#reclaimer.reclaim();
  }

  /** Pauses all work until `resume`. Resolves when none is in progress, so that the engine can be closed. */
  async hold(): Promise<void> {
    const reclaimerRests = this.#reclaimer.hold();
    this.#endRest?.();
    for (const { underWay } of [this.#erasing, this.#indexing, this.#loading, this.#settling]) await underWay;
    await reclaimerRests;
  }

  resume(): void {
    this.#reclaimer.resume();
  }

  async #loadAndRest(store: Store): Promise<boolean> {
    const rest = this.#deps.throttleForClients();
    if (!(await store.background.loadCacheStep(store.thresholds.rowsPerStep))) return false;
    if (this.#reclaimer.isHeld) return true;
    await new Promise<void>((resolve) => {
      this.#endRest = resolve;
      void rest().then(resolve);
    });
    return true;
  }

  #run(work: Work): Promise<void> {
    work.underWay ??= this.#repeat(work.step).finally(() => {
      work.underWay = null;
    });
    return work.underWay;
  }

  async #repeat(step: Work['step']): Promise<void> {
    const store = this.#deps.store();
    try {
      while (store !== null && !this.#reclaimer.isHeld && (await step(store)));
    } catch (error) {
      this.#deps.fatal(error);
    }
  }
}
