/** Slows down background reads, so that they leave most of the CPU time to requests. */
import type { Clock } from '../runtime/clock.ts';

/** Throttled work pauses for this multiple of each step's duration. */
export const PAUSE_PER_WORK = 3;
/** A step that took longer was waiting, for example for a large delete. */
const MAX_PAUSE_MS = 200;

/** Returns a function that pauses in proportion to the time since its last pause. */
export function throttle(clock: Clock): () => Promise<void> {
  let resumedMs = clock.nowMs();
  return async () => {
    const pauseMs = Math.min(MAX_PAUSE_MS, PAUSE_PER_WORK * (clock.nowMs() - resumedMs));
    await new Promise<void>((resolve) => void clock.after(pauseMs, resolve));
    resumedMs = clock.nowMs();
  };
}
