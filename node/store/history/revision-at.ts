/** Finds the store's revision at a given time on the leader's wall clock. */
import type { Applied } from '../engine/layout/meta.ts';
import { type RecordedTime, SAMPLING_INTERVAL_MS } from '../engine/layout/revision-times.ts';

export type RevisionAt =
  | {
      readonly isKnown: true;
      /** The newest revision recorded at or before the time. */
      readonly revision: number;
      /** The wall-clock time at which that revision was recorded. */
      readonly wallMs: number;
      /** The revision when the clock first showed this time. It differs from `revision` if the clock was set back. */
      readonly firstRevision: number;
      /** The highest revision that the store may have reached by that time. */
      readonly latestRevision: number;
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

/** The time that the leader may need to append a sample that is due. */
const SAMPLING_DELAY_MS = 1000;

/** A recorded time, and the next one. The newest has none. */
type Span = { readonly time: RecordedTime; readonly next: RecordedTime | null };

/** @param times the recorded times, in log order */
export async function findRevisionAt(
  times: AsyncIterable<RecordedTime>,
  wallMs: number,
  applied: Pick<Applied, 'revision' | 'compactedRevision' | 'timeMs'>,
): Promise<RevisionAt> {
  const { compactedRevision } = applied;
  let oldest: RecordedTime | null = null;
  let first: Span | null = null;
  let last: Span | null = null;
  for await (const span of spansOf(times)) {
    const { time, next } = span;
    if (time.revision < compactedRevision) continue;
    oldest ??= time;
    if (wallMs < time.wallMs || (next !== null && wallMs >= shownUntilMs(time, next))) continue;
    first ??= span;
    last = span;
  }
  if (first === null || last === null) {
    return { isKnown: false, compactedRevision, oldestWallMs: oldest?.wallMs ?? null };
  }
  const { time } = last;
  const end = last.next ?? applied;
  return {
    isKnown: true,
    revision: time.revision,
    wallMs: time.wallMs,
    firstRevision: first.time.revision,
    latestRevision: wallMs < earliestChangeMs(time, end.timeMs) ? time.revision : end.revision,
  };
}

async function* spansOf(times: AsyncIterable<RecordedTime>): AsyncGenerator<Span> {
  let previous: RecordedTime | null = null;
  for await (const time of times) {
    if (previous !== null) yield { time: previous, next: time };
    previous = time;
  }
  if (previous !== null) yield { time: previous, next: null };
}

/**
 * The earliest wall-clock time of a change after `time`. A change is sampled within one interval of leader time. That
 * clock stops while there is no leader, so the bound counts forward from `time`, not back from the next wall-clock time.
 */
function earliestChangeMs(time: RecordedTime, endTimeMs: number): number {
  return time.wallMs + endTimeMs - time.timeMs - SAMPLING_INTERVAL_MS - SAMPLING_DELAY_MS;
}

/**
 * Normally the wall-clock time of `next`. If the clock was set back in between, it is the later time that the clock
 * would have shown.
 */
function shownUntilMs(time: RecordedTime, next: RecordedTime): number {
  const reachedMs = time.wallMs + next.timeMs - time.timeMs;
  return reachedMs - next.wallMs > SMALLEST_STEP_MS ? reachedMs : next.wallMs;
}
