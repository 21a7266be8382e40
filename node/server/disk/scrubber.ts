/**
 * Schedules the two checks of a scrub, and runs the first:
 *
 * - `blocks`: this member reads all its rows, which makes the engine verify their checksums. It needs no peer.
 * - `hashes`: the leader compares the keys of all members (leader/corruption-check.ts).
 *
 * Every member stores when each check last finished, so neither an election nor a restart postpones one.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Scheduler } from '../../admission/scheduler.ts';
import { allRows } from '../../data-directory/all-rows.ts';
import type { DataDirectory, ScrubCheck, ScrubTimes } from '../../data-directory/types.ts';
import type { Engine } from '../../store/engine/index.ts';
import type { Observer } from '../api/observer.ts';

export type ScrubberDependencies = {
  readonly directory: Pick<DataDirectory, 'engine' | 'scrubTimes'>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly observer: Observer;
  readonly intervalMs: number;
};

const RETRY_MS = 60_000;

export class Scrubber {
  readonly #deps: ScrubberDependencies;
  /** Null until it has been read from the disk. */
  #times: ScrubTimes | null = null;
  #saved: Promise<void> = Promise.resolve();
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  #isStopped = false;

  constructor(dependencies: ScrubberDependencies) {
    this.#deps = dependencies;
  }

  get times(): ScrubTimes | null {
    return this.#times;
  }

  async start(): Promise<void> {
    const { directory, clock } = this.#deps;
    // An unreadable schedule makes both checks due.
    this.#times = await directory.scrubTimes.read().catch(() => ({ startedMs: 0 }));
    if (this.#times === null) this.#save({ startedMs: clock.wallMs() });
  }

  isDue(check: ScrubCheck): boolean {
    if (this.#times === null) return false;
    const { clock, intervalMs } = this.#deps;
    // A time in the future comes from a clock that was wrong, and must not suspend scrubs.
    return Math.abs(clock.wallMs() - (this.#times[check] ?? this.#times.startedMs)) >= intervalMs;
  }

  finished(check: ScrubCheck): void {
    if (this.#times !== null) this.#save({ ...this.#times, [check]: this.#deps.clock.wallMs() });
  }

  tick(): void {
    const { directory, clock } = this.#deps;
    if (directory.engine === null || clock.nowMs() < this.#notBeforeMs || !this.isDue('blocks')) return;
    void this.#checkBlocks(directory.engine);
  }

  /** Resolves when this scrubber no longer writes to the data directory. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#saved;
  }

  async #checkBlocks(engine: Engine): Promise<void> {
    const { clock, observer, intervalMs } = this.#deps;
    const startedMs = clock.nowMs();
    const pause = this.#deps.scheduler.throttle();
    this.#notBeforeMs = Number.POSITIVE_INFINITY;
    let rows = 0;
    try {
      for await (const page of allRows(engine)) {
        rows += page.length;
        await pause();
        if (this.#isStopped) return;
      }
      observer.log('info', 'blocks_verified', { rows, duration_ms: Math.round(clock.nowMs() - startedMs) });
      this.finished('blocks');
    } catch (error) {
      // Damage has already stopped the member (data-directory/damage-reporting.ts).
      if (!this.#isStopped) observer.log('warn', 'scrub_interrupted', { error: String(error) });
    }
    this.#notBeforeMs = clock.nowMs() + Math.min(RETRY_MS, intervalMs);
  }

  #save(times: ScrubTimes): void {
    if (this.#isStopped) return;
    const { directory, observer } = this.#deps;
    this.#times = times;
    this.#saved = directory.scrubTimes
      .write(times)
      .catch((error: unknown) => observer.log('warn', 'scrub_time_not_saved', { error: String(error) }));
  }
}
