/** Finds the store's revision at a given time on the leader's wall clock. */
import type { RecordedTime } from '../layout/revision-times.ts';

export type RevisionAt =
  | {
      readonly isKnown: true;
      /** The newest revision recorded at or before the time. */
      readonly revision: number;
      /** The wall-clock time at which that revision was recorded. */
      readonly wallMs: number;
      /** The revision when the clock first showed this time. It differs from `revision` if the clock was set back. */
      readonly firstRevision: number;
    }
  | {
      readonly isKnown: false;
      readonly compactedRevision: number;
      /** The oldest recorded time whose revision is still readable, or null if there is none. */
      readonly oldestWallMs: number | null;
    };

/**
 * The smallest difference that counts as the wall clock being set back. Smaller differences occur when the clock is
 * slewed, which makes it fall behind the monotonic timestamps of log entries.
 */
const SMALLEST_STEP_MS = 1000;

/** @param times the recorded times, in log order */
export async function findRevisionAt(
  times: AsyncIterable<RecordedTime>,
  wallMs: number,
  compactedRevision: number,
): Promise<RevisionAt> {
  let oldest: RecordedTime | null = null;
  let first: RecordedTime | null = null;
  let last: RecordedTime | null = null;
  for await (const { time, untilMs } of spansOf(times)) {
    if (time.revision < compactedRevision) continue;
    oldest ??= time;
    if (wallMs < time.wallMs || wallMs >= untilMs) continue;
    first ??= time;
    last = time;
  }
  if (first === null || last === null) {
    return { isKnown: false, compactedRevision, oldestWallMs: oldest?.wallMs ?? null };
  }
  return { isKnown: true, revision: last.revision, wallMs: last.wallMs, firstRevision: first.revision };
}

/** Pairs each recorded time with the wall-clock time until which it applies. */
async function* spansOf(times: AsyncIterable<RecordedTime>): AsyncGenerator<{ time: RecordedTime; untilMs: number }> {
  let previous: RecordedTime | null = null;
  for await (const time of times) {
    if (previous !== null) yield { time: previous, untilMs: shownUntilMs(previous, time) };
    previous = time;
  }
  if (previous !== null) yield { time: previous, untilMs: Number.POSITIVE_INFINITY };
}

/**
 * Normally the wall-clock time of `next`. If the clock was set back in between, it is the later time that the clock
 * would have shown.
 */
function shownUntilMs(time: RecordedTime, next: RecordedTime): number {
  const reachedMs = time.wallMs + next.timeMs - time.timeMs;
  return reachedMs - next.wallMs > SMALLEST_STEP_MS ? reachedMs : next.wallMs;
}
