/**
 * Decides when a member gives back the disk space of deleted and compacted rows: at once where space is low or somebody
 * asks, and otherwise at leisure, so that clients notice nothing.
 */
import type { Engine } from '../../store/engine.ts';
import { MergesStopped } from '../../store/errors.ts';
import type { Clock } from '../clock.ts';
import type { Observer } from '../observer.ts';
import { RequestError } from '../request-error.ts';

export type SpaceReclaimerDependencies = {
  readonly clock: Clock;
  readonly observer: Observer;
  /** The engine that is open; null while there is none. */
  readonly engine: () => Engine | null;
  readonly freeBytes: () => Promise<number>;
  readonly fatal: (error: unknown) => void;
};

/** Bytes that stay free for the log and for what is applied meanwhile. */
const KEPT_FREE_BYTES = 16 << 20;
/** After each piece of the work, a pause of this many times what the piece took. */
const PAUSE_FACTOR = 3;
/** After all of the work, a rest of this many times what it took, unless space is low. */
const REST_FACTOR = 20;
const MIN_REST_MS = 10_000;
const WAIT_STEP_MS = 100;

export class SpaceReclaimer {
  readonly #with: SpaceReclaimerDependencies;
  #running: Promise<number> | null = null;
  /** Whether there are deleted rows. Those of an earlier process are unknown, and looked for only when space is low. */
  #deletedRows: 'Unknown' | 'Some' | 'None' = 'Unknown';
  #isUrgent = false;
  #isHeld = false;
  #last = { endedMs: Number.NEGATIVE_INFINITY, tookMs: 0 };

  constructor(dependencies: SpaceReclaimerDependencies) {
    this.#with = dependencies;
  }

  /** Notes that rows were deleted for good, so that there is space to give back. */
  erased(): void {
    this.#deletedRows = 'Some';
  }

  /** @param isLow whether the disk is so full that writes are refused */
  tick(isLow: boolean): void {
    if (isLow && this.#running !== null) this.#isUrgent = true;
    const restMs = Math.max(MIN_REST_MS, (isLow ? 1 : REST_FACTOR) * this.#last.tookMs);
    if (this.#running !== null || this.#isHeld || this.#with.clock.nowMs() < this.#last.endedMs + restMs) return;
    const wasDeleted = this.#deletedRows === 'Some';
    if (!wasDeleted && !(isLow && this.#deletedRows === 'Unknown')) return;
    this.#start(isLow).catch((error: unknown) => {
      // A new start of the process helps only if something was deleted since the disk was found full. Else this would
      // end in the same way again.
      if (!(error instanceof MergesStopped) || (isLow && wasDeleted)) return this.#with.fatal(error);
      this.#with.observer.log('warn', 'space_not_reclaimed', { reason: error.message });
    });
  }

  /**
   * Gives back all that can be given back, at once.
   *
   * @returns how much more free space it would have taken; 0 when all was done
   * @throws RequestError while no work may begin
   */
  async reclaim(): Promise<number> {
    while (this.#running !== null) {
      this.#isUrgent = true;
      await this.#running;
    }
    if (this.#isHeld) {
      throw new RequestError(
        'not_ready',
        'cannot reclaim disk space while this member is stopping or installing a snapshot',
      );
    }
    return this.#start(true);
  }

  /** Lets no work begin until `goOn`. Resolves when none is under way, so that the engine may be closed. */
  async hold(): Promise<void> {
    this.#isHeld = true;
    await this.#running?.catch(() => {}); // a failure is told to whoever has started the work
  }

  /** Whether no work may begin. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Goes on with the engine of a snapshot, whose files may hold rows that their sender has deleted. */
  resume(): void {
    this.#isHeld = false;
    if (this.#deletedRows === 'None') this.#deletedRows = 'Unknown';
  }

  #start(isUrgent: boolean): Promise<number> {
    this.#isUrgent = isUrgent;
    this.#running = this.#run().finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async #run(): Promise<number> {
    const { clock, observer, engine, freeBytes } = this.#with;
    const present = engine();
    if (present === null) return 0;
    const before = this.#deletedRows;
    this.#deletedRows = 'None';
    const startedMs = clock.nowMs();
    let pieceStartedMs: number | null = null;
    let isDone = false;
    try {
      const missingBytes = await present.reclaim({
        spareBytes: async () => Math.max(0, (await freeBytes()) - KEPT_FREE_BYTES),
        mayGoOn: async () => {
          if (pieceStartedMs !== null) await this.#pause(PAUSE_FACTOR * (clock.nowMs() - pieceStartedMs));
          pieceStartedMs = clock.nowMs();
          return !this.#isHeld;
        },
      });
      isDone = missingBytes === 0 && !this.#isHeld;
      if (missingBytes > 0) observer.log('warn', 'space_not_reclaimed', { missing_bytes: missingBytes });
      return missingBytes;
    } finally {
      this.#last = { endedMs: clock.nowMs(), tookMs: clock.nowMs() - startedMs };
      if (!isDone && this.#deletedRows === 'None') this.#deletedRows = before === 'Some' ? 'Some' : 'Unknown';
    }
  }

  async #pause(ms: number): Promise<void> {
    const { clock } = this.#with;
    const untilMs = clock.nowMs() + ms;
    while (clock.nowMs() < untilMs && !this.#isUrgent && !this.#isHeld) {
      await new Promise<void>((resolve) => void clock.after(WAIT_STEP_MS, resolve));
    }
  }
}
