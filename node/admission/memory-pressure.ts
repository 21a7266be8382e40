/**
 * Compares the process's resident memory with its limit. The budget counts only what clients hold. It sees neither the
 * garbage that they leave behind nor fragmentation, and V8 does not know the limit when it schedules collections.
 *
 * If neither a trim nor a collection ends the pressure, the range cache shrinks by a step, and the next check collects
 * again. Close to the limit there is no time for steps, so the cache is dropped and collected at once.
 *
 * Far from the limit, free pages still return to the system regularly, and garbage is collected after the range cache
 * has shrunk by much. A quiet member would otherwise keep its peak.
 */
import type { Clock, Timer } from '../../platform/runtime/clock.ts';

export type Shrink = 'Step' | 'Drop';

export type ProcessMemory = {
  residentBytes(): number;
  cacheBytes(): number;
  /** Evicts from the range cache at once. Returns false if it is already at its minimum. */
  shrinkCache(how: Shrink): boolean;
  /** Returns free pages to the system. It blocks the event loop briefly. */
  trim(): void;
  /** Collects garbage, and then trims. It blocks the event loop. */
  reclaim(): void;
};

/** `socketBytes` count toward the limit, but are not resident. */
type Limit = { readonly bytes: number; readonly socketBytes: number };

const PRESSURE_SHARE = 0.8;
const DROP_SHARE = 0.9;
/** Steps continue down to this share. Without space for garbage, the pressure would return at once. */
const RELIEF_SHARE = 0.75;
/** Reclaiming again is worthwhile only after the process has grown by this share of its limit, or after some time. */
const GROWTH_SHARE = 1 / 32;
/** A cache that has shrunk by this much is worth a collection. A full one evicts a smaller share, and grows back. */
const FREED_CACHE = { minBytes: 32 << 20, share: 1 / 8 };
/** Without growth, reclaiming takes at most this share of the time. */
const STEADY_TIME_SHARE = 1 / 50;
/** The fastest growth to expect. Checks are rare while the limit is far away, because each one wakes an idle member. */
const GROWTH_BYTES_PER_MS = 1 << 20;
const CHECK_INTERVAL_MS = { min: 10, max: 1000 };
const LIMIT_INTERVAL_MS = 900;
/** A busy member needs many of the trimmed pages again, and each costs a page fault. */
const TRIM_INTERVAL_MS = 10_000;
/** A trim visits every free chunk, also those that it has trimmed before, so it is slow if the heap is fragmented. */
const TRIM_TIME_SHARE = 1 / 1000;

/**
 * @param readLimit called about once per second, because a container can be resized
 * @param report receives whether the process is close to its limit even without its garbage
 */
export function watchMemoryPressure(
  memory: ProcessMemory,
  readLimit: () => Limit,
  clock: Clock,
  report: (isUnderPressure: boolean) => void,
): Timer {
  let limit = readLimit();
  let limitReadMs = clock.nowMs();
  let lowestBytes = 0;
  let highestCacheBytes = 0;
  let steadyDueMs = 0;
  let isShrinking = false;
  let trimDueMs = limitReadMs + TRIM_INTERVAL_MS;
  const check = (): void => {
    let bytes = memory.residentBytes();
    const startMs = clock.nowMs();
    if (startMs - limitReadMs >= LIMIT_INTERVAL_MS) [limit, limitReadMs] = [readLimit(), startMs];
    const bytesAt = (share: number): number => limit.bytes * share - limit.socketBytes;
    const pressureBytes = bytesAt(PRESSURE_SHARE);
    lowestBytes = Math.min(lowestBytes, bytes);
    const cacheBytes = memory.cacheBytes();
    highestCacheBytes = Math.max(highestCacheBytes, cacheBytes);
    const isUrgent = bytes > pressureBytes && bytes > lowestBytes + limit.bytes * GROWTH_SHARE;
    const minFreedBytes = Math.max(FREED_CACHE.minBytes, FREED_CACHE.share * highestCacheBytes);
    const isUseful = bytes > pressureBytes || highestCacheBytes - cacheBytes >= minFreedBytes;
    if (isUrgent || isShrinking || (isUseful && startMs > steadyDueMs)) {
      // With a large cache, a collection and a long trim together would block the event loop for too long.
      const mayTrimSuffice = bytes > pressureBytes && !isShrinking;
      if (mayTrimSuffice) memory.trim();
      if (!mayTrimSuffice || memory.residentBytes() > bytesAt(RELIEF_SHARE)) memory.reclaim();
      if (memory.residentBytes() > bytesAt(DROP_SHARE) && memory.shrinkCache('Drop')) memory.reclaim();
      bytes = memory.residentBytes();
      lowestBytes = bytes;
      highestCacheBytes = memory.cacheBytes();
      isShrinking = bytes > (isShrinking ? bytesAt(RELIEF_SHARE) : pressureBytes) && memory.shrinkCache('Step');
      steadyDueMs = startMs + (clock.nowMs() - startMs) / STEADY_TIME_SHARE;
    } else if (startMs >= trimDueMs) {
      memory.trim();
      trimDueMs = startMs + Math.max(TRIM_INTERVAL_MS, (clock.nowMs() - startMs) / TRIM_TIME_SHARE);
    }
    report(bytes > pressureBytes);
    const safeMs = (pressureBytes - bytes) / GROWTH_BYTES_PER_MS;
    timer = clock.after(Math.min(CHECK_INTERVAL_MS.max, Math.max(CHECK_INTERVAL_MS.min, safeMs)), check);
  };
  let timer = clock.after(0, check);
  return { cancel: () => timer.cancel() };
}
