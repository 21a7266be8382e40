/**
 * Rejects writes that grow the store before a disk fills up. A failed log write terminates the process, so the leader
 * must act earlier, for its own disk and for every member that reports low space.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { MemberId } from '../../raft/types.ts';
import type { Observer } from '../api/observer.ts';

const MEASURE_EVERY_MS = 500;
/** A report expires unless it is repeated within this time, because the member is then down or has free space again. */
const REPORT_VALID_MS = 2000;
const MEASUREMENT_VALID_MS = 5000;

/** On a network file system, a file can be missing for a moment while it is replaced. */
const MISSES_UNTIL_DELETED = 2;

export const DIRECTORY_DELETED =
  "this member's data directory was deleted, so it rejects writes, and loses its data when it stops: unless other members have the data, save a snapshot now";

export type SpaceGuardDependencies = {
  readonly self: MemberId;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly freeBytes: () => Promise<number>;
  /** Frees space that only the log archive uses. Resolves to the number of bytes freed. */
  readonly giveUpArchive: (bytes: number) => Promise<number>;
  readonly reserveSpace: (freeBytes: number) => Promise<void>;
  readonly lowBytes: number;
  /** The free space at which writes that grow the store are accepted again. It exceeds `lowBytes` to avoid flapping. */
  readonly resumeBytes: number;
};

export class SpaceGuard {
  readonly #deps: SpaceGuardDependencies;
  readonly #reports = new Map<MemberId, number>();
  #isLow = false;
  #missCount = 0;
  #loggedError = '';
  #isMeasuring = false;
  #lastMeasuredMs = Number.NEGATIVE_INFINITY;
  #validUntilMs = 0;

  constructor(dependencies: SpaceGuardDependencies) {
    this.#deps = dependencies;
  }

  /** Whether this member's own disk is low on space. */
  get isLow(): boolean {
    return this.#isLow;
  }

  /** A disk that hangs or fails could never withdraw its report, so it would block a healthy quorum forever. */
  get shouldReportLow(): boolean {
    return this.#isLow && this.#deps.clock.nowMs() < this.#validUntilMs;
  }

  /** Stays true, because files that are copied back are not the ones that this process has open. */
  get isDirectoryDeleted(): boolean {
    return this.#missCount >= MISSES_UNTIL_DELETED;
  }

  /** @throws RequestError */
  assertDirectoryExists(): void {
    if (this.isDirectoryDeleted) throw new RequestError('not_ready', DIRECTORY_DELETED);
  }

  get isGrowthRefused(): boolean {
    return this.#isLow || this.#hasReports();
  }

  /**
   * The members known to be low on space. The leader gets reports from all members, and rejects writes that grow the
   * store if any member is low.
   */
  membersWithoutSpace(): MemberId[] {
    const nowMs = this.#deps.clock.nowMs();
    const others = [...this.#reports].filter(([, reportedMs]) => nowMs - reportedMs < REPORT_VALID_MS);
    return [...(this.#isLow ? [this.#deps.self] : []), ...others.map(([id]) => id)];
  }

  reported(from: MemberId, isLow: boolean): void {
    if (isLow) this.#reports.set(from, this.#deps.clock.nowMs());
    else this.#reports.delete(from);
  }

  tick(): void {
    const nowMs = this.#deps.clock.nowMs();
    if (this.#isMeasuring || this.isDirectoryDeleted || nowMs - this.#lastMeasuredMs < MEASURE_EVERY_MS) return;
    this.#isMeasuring = true;
    this.#lastMeasuredMs = nowMs;
    this.#freeBytes().then(
      (freeBytes) => this.#measured(freeBytes),
      (error: NodeJS.ErrnoException) => this.#noteFailure(error),
    );
  }

  /**
   * Whether any member reports low space. Called for each batch of writes, so it does not allocate if there are no
   * reports.
   */
  #hasReports(): boolean {
    if (this.#reports.size === 0) return false;
    const nowMs = this.#deps.clock.nowMs();
    for (const reportedMs of this.#reports.values()) if (nowMs - reportedMs < REPORT_VALID_MS) return true;
    return false;
  }

  /** The free space after trimming the log archive, which must happen before any write is rejected. */
  async #freeBytes(): Promise<number> {
    const { freeBytes, giveUpArchive, resumeBytes } = this.#deps;
    const free = await freeBytes();
    return free < resumeBytes ? free + (await giveUpArchive(resumeBytes - free)) : free;
  }

  #noteFailure(error: NodeJS.ErrnoException): void {
    const { observer } = this.#deps;
    this.#isMeasuring = false;
    if (error.code === 'ENOENT') this.#missCount += 1;
    if (this.isDirectoryDeleted) {
      // No further measurement could end the refusal of the other members' writes.
      this.#isLow = false;
      observer.log('error', 'data_directory_deleted', { message: DIRECTORY_DELETED });
    } else if (String(error) !== this.#loggedError) {
      this.#loggedError = String(error);
      observer.log('warn', 'disk_not_measured', { error: this.#loggedError });
    }
  }

  #measured(freeBytes: number): void {
    const { lowBytes, resumeBytes, observer } = this.#deps;
    this.#isMeasuring = false;
    this.#validUntilMs = this.#deps.clock.nowMs() + MEASUREMENT_VALID_MS;
    this.#missCount = 0;
    this.#loggedError = '';
    void this.#deps.reserveSpace(freeBytes);
    const isLow = freeBytes < (this.#isLow ? resumeBytes : lowBytes);
    if (isLow !== this.#isLow) {
      observer.log(isLow ? 'error' : 'info', isLow ? 'disk_low' : 'disk_recovered', { free_bytes: freeBytes });
    }
    this.#isLow = isLow;
  }
}
