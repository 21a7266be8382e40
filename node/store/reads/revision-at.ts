/** Finds the revision that the store had when the leader's wall clock showed a certain time. */
import type { RecordedTime } from '../rows/revision-times.ts';

export type RevisionAt =
  | {
      readonly isKnown: true;
      /** The newest noted revision that is not later than the time. */
      readonly revision: number;
      /** When that revision was noted, by the wall clock. */
      readonly wallMs: number;
      /** The same for the first time that the clock showed this: it is another revision where the clock was set back. */
      readonly firstRevision: number;
    }
  | {
      readonly isKnown: false;
      readonly compactedRevision: number;
      /** The first time that is known of a revision which can still be read; null where there is none. */
      readonly oldestWallMs: number | null;
    };

/** A wall clock that is corrected smoothly falls behind leader time a little: that is no step back. */
const SMALLEST_STEP_MS = 1000;

/** @param times in the order of the log */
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

/** Each time with what the clock had come to when the next was noted. */
async function* spansOf(times: AsyncIterable<RecordedTime>): AsyncGenerator<{ time: RecordedTime; untilMs: number }> {
  let previous: RecordedTime | null = null;
  for await (const time of times) {
    if (previous !== null) yield { time: previous, untilMs: shownUntilMs(previous, time) };
    previous = time;
  }
  if (previous !== null) yield { time: previous, untilMs: Number.POSITIVE_INFINITY };
}

/** That is beyond the next time where the clock was set back. */
function shownUntilMs(time: RecordedTime, next: RecordedTime): number {
  const reachedMs = time.wallMs + next.timeMs - time.timeMs;
  return reachedMs - next.wallMs > SMALLEST_STEP_MS ? reachedMs : next.wallMs;
}
