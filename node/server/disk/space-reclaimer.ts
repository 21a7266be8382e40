/**
 * Decides when a member reclaims the disk space of deleted rows (RocksDB key-value pairs). If space is low or a user
 * requests it, the work runs immediately. Otherwise it is throttled, so that clients are not affected.
 *
 * Deleted keys also cost time: the binding sets no bounds on RocksDB's iterators, so a scan skips all deleted rows up to
 * the next live one, even beyond its range. Current keys and lease attachments are therefore reclaimed after many
 * deletes, whether or not history is compacted.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { CompactionsStopped } from '../../store/commands/index.ts';
import { attachmentTable, currentTable, type Engine } from '../../store/engine/index.ts';
import type { Observer } from '../api/observer.ts';

export type SpaceReclaimerDependencies = {
  readonly clock: Clock;
  readonly observer: Observer;
  /** The open engine, or null if there is none. */
  readonly engine: () => Engine | null;
  readonly freeBytes: () => Promise<number>;
  readonly fatal: (error: unknown) => void;
};

/** The space reserved for the log and for concurrent writes. */
const KEPT_FREE_BYTES = 16 << 20;
/** After each step, pause for this multiple of the step's duration. */
const PAUSE_FACTOR = 3;
/** After a complete run, wait for this multiple of its duration, unless space is low. */
const REST_FACTOR = 20;
const MIN_REST_MS = 10_000;
/**
 * A run can rewrite the whole store, so it waits until this share of the store was deleted. The share counts events,
 * not bytes, so the wait is limited: a few events can be large.
 */
const MIN_ERASED_SHARE = 0.5;
const MAX_WAIT_MS = 3_600_000;
const WAIT_STEP_MS = 100;
/** Skipping this many deleted keys costs about as much as the rest of a small read. */
const MIN_DELETED_KEYS = 1000;
/** A run for deleted keys waits until it would cost each of them about this much, or for `MAX_WAIT_MS`. */
const RUN_MS_PER_DELETED_KEY = 0.1;
/** An undo reads the deleted keys in pages, and the scan of each page skips half of them on average. */
const UNDO = { pageKeys: 1000, skipMsPerKey: 0.0005 };

/** `Keys` covers the current keys and lease attachments. `EarlyKeys` does too, without waiting for the rest to end. */
type Run = 'All' | 'Keys' | 'EarlyKeys';

export class SpaceReclaimer {
  readonly #deps: SpaceReclaimerDependencies;
  #running: Promise<number> | null = null;
  /**
   * Whether RocksDB has deleted rows to reclaim. It is `Unknown` after a restart, in which case only low space starts a
   * run.
   */
  #deletedRows: 'Unknown' | 'Some' | 'None' = 'Unknown';
  /** The deletions since the last run started. */
  #erased: { readonly sinceMs: number; share: number } | null = null;
  /** The latest run that `reclaim` started. */
  #requestedRun: Promise<number> | null = null;
  #deletedKeys = 0;
  #isUrgent = false;
  #isHeld = false;
  #idleSinceMs = Number.NEGATIVE_INFINITY;
  /** The last run that was not early. Early runs could otherwise postpone the others forever. */
  #last = { endedMs: Number.NEGATIVE_INFINITY, tookMs: 0 };

  constructor(dependencies: SpaceReclaimerDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Records that rows were permanently deleted, so that there is space to reclaim.
   *
   * @param share the number of erased events per key in the store
   */
  erased(share: number): void {
    this.#erased ??= { sinceMs: this.#deps.clock.nowMs(), share: 0 };
    this.#erased.share += share;
    this.#deletedRows = 'Some';
  }

  keysDeleted(count: number): void {
    this.#deletedKeys += count;
  }

  /** @param isLow whether the disk is so full that writes are rejected */
  tick(isLow: boolean): void {
    if (isLow && this.#running !== null) this.#isUrgent = true;
    if (this.#running !== null || this.#isHeld || this.#deps.clock.nowMs() < this.#idleSinceMs + MIN_REST_MS) return;
    const run = this.#dueRun(isLow);
    if (run === null) return;
    const wasDeleted = this.#deletedRows === 'Some';
    this.#start(isLow, run).catch((error: unknown) => {
      // After its disk fills up, RocksDB does not compact until it is reopened. A fatal error restarts the member,
      // which reopens RocksDB. That helps only if rows were deleted since the disk filled up. Otherwise compaction
      // would fail again.
      if (!(error instanceof CompactionsStopped) || (isLow && wasDeleted)) return this.#deps.fatal(error);
      this.#deps.observer.log('warn', 'space_not_reclaimed', { reason: error.message });
    });
  }

  /**
   * Reclaims as much space as possible, immediately.
   *
   * @returns the additional free space that would have been needed, or 0 if everything was reclaimed
   * @throws RequestError while the reclaimer is paused
   */
  async reclaim(): Promise<number> {
    const earlierRun = this.#requestedRun;
    while (this.#running !== null) {
      this.#isUrgent = true;
      await this.#running;
      // One run serves all requests that preceded it. Otherwise a retry loop could queue hours of work.
      if (this.#requestedRun !== earlierRun) return this.#requestedRun!;
    }
    if (this.#isHeld) {
      throw new RequestError(
        'not_ready',
        'cannot reclaim disk space while this member is stopping or installing a snapshot',
      );
    }
    this.#requestedRun = this.#start(true, 'All');
    return this.#requestedRun;
  }

  /** Pauses the work until `resume`. Resolves when none is in progress, so that the engine can be closed. */
  async hold(): Promise<void> {
    this.#isHeld = true;
    await this.#running?.catch(() => {}); // the caller that started the work gets the error
  }

  /** Whether the work is paused. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Resumes with the engine of an installed snapshot, whose files may contain rows that the sender had deleted. */
  resume(): void {
    this.#isHeld = false;
    if (this.#deletedRows === 'None') this.#deletedRows = 'Unknown';
  }

  #dueRun(isLow: boolean): Run | null {
    const { endedMs, tookMs } = this.#last;
    const hasRested = this.#deps.clock.nowMs() >= endedMs + (isLow ? 1 : REST_FACTOR) * tookMs;
    if (isLow) return hasRested && this.#deletedRows !== 'None' ? 'All' : null;
    if (hasRested && this.#deletedRows === 'Some' && !this.#isWaitingForMore) return 'All';
    if (hasRested && this.#areDeletedKeysDue) return 'Keys';
    // This cost grows with the square of the keys, so it must not wait once it exceeds that of a run.
    const undoSkipMs = (this.#deletedKeys / UNDO.pageKeys) * (this.#deletedKeys / 2) * UNDO.skipMsPerKey;
    return undoSkipMs >= Math.max(tookMs, MIN_REST_MS) ? 'EarlyKeys' : null;
  }

  get #isWaitingForMore(): boolean {
    if (this.#erased === null) return false;
    return this.#erased.share < MIN_ERASED_SHARE && this.#deps.clock.nowMs() < this.#erased.sinceMs + MAX_WAIT_MS;
  }

  get #areDeletedKeysDue(): boolean {
    if (this.#deletedKeys < MIN_DELETED_KEYS) return false;
    const { endedMs, tookMs } = this.#last;
    return this.#deletedKeys * RUN_MS_PER_DELETED_KEY >= tookMs || this.#deps.clock.nowMs() >= endedMs + MAX_WAIT_MS;
  }

  #start(isUrgent: boolean, run: Run): Promise<number> {
    if (run === 'All') this.#erased = null;
    this.#deletedKeys = 0;
    this.#isUrgent = isUrgent;
    this.#running = this.#run(run).finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async #run(run: Run): Promise<number> {
    const { clock, observer, engine, freeBytes } = this.#deps;
    const present = engine();
    if (present === null) return 0;
    const tables = run === 'All' ? undefined : [attachmentTable(), currentTable()];
    const before = this.#deletedRows;
    if (tables === undefined) this.#deletedRows = 'None';
    const startedMs = clock.nowMs();
    let pieceStartedMs: number | null = null;
    let isDone = false;
    try {
      const missingBytes = await present.reclaim({
        tables,
        spareBytes: async () => Math.max(0, (await freeBytes()) - KEPT_FREE_BYTES),
        shouldContinue: async () => {
          if (pieceStartedMs !== null) await this.#pause(PAUSE_FACTOR * (clock.nowMs() - pieceStartedMs));
          pieceStartedMs = clock.nowMs();
          return !this.#isHeld;
        },
      });
      isDone = missingBytes === 0 && !this.#isHeld;
      if (missingBytes > 0) observer.log('warn', 'space_not_reclaimed', { missing_bytes: missingBytes });
      if (isDone)
        observer.log('info', 'space_reclaimed', {
          scope: tables === undefined ? 'all' : 'keys',
          duration_ms: Math.round(clock.nowMs() - startedMs),
        });
      return missingBytes;
    } finally {
      this.#idleSinceMs = clock.nowMs();
      if (run !== 'EarlyKeys') this.#last = { endedMs: this.#idleSinceMs, tookMs: this.#idleSinceMs - startedMs };
      if (!isDone && this.#deletedRows === 'None') this.#deletedRows = before === 'Some' ? 'Some' : 'Unknown';
    }
  }

  async #pause(ms: number): Promise<void> {
    const { clock } = this.#deps;
    const untilMs = clock.nowMs() + ms;
    while (clock.nowMs() < untilMs && !this.#isUrgent && !this.#isHeld) {
      await new Promise<void>((resolve) => void clock.after(WAIT_STEP_MS, resolve));
    }
  }
}
