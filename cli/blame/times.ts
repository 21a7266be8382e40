/**
 * Keeps the times of changes in order. A change has its own time only together with its author. Any other time is that
 * of the leader's next clock sample, which can be later than the exact time of a following change. Pure.
 */
import type { KeyChange } from '../../client/keys/history.ts';

export function hasExactTime(change: KeyChange): change is KeyChange & { readonly time: string } {
  return change.time !== undefined && (change.user !== undefined || change.lease_ended === true);
}

/** Lowers an estimate to the time of the following change. */
export function noLaterThan(change: KeyChange, following: KeyChange | null): KeyChange {
  const [ownTime, limit] = [boundOf(change), following === null ? undefined : boundOf(following)];
  if (hasExactTime(change) || ownTime === undefined || limit === undefined || ownTime <= limit) return change;
  return { ...change, [change.time === undefined ? 'before' : 'time']: limit };
}

/** Corrects changes that arrive oldest first. It holds back the changes of one sample until another time follows. */
export class OldestFirst {
  #held: KeyChange[] = [];

  /** Returns the changes whose time is now final. */
  add(change: KeyChange): KeyChange[] {
    const isEstimate = !hasExactTime(change) && change.time !== undefined;
    const isSameSample = isEstimate && change.time === this.#held[0]?.time;
    const settled = isSameSample ? [] : this.finish().map((earlier) => noLaterThan(earlier, change));
    (isEstimate ? this.#held : settled).push(change);
    return settled;
  }

  /** Returns the changes that are still held back. */
  finish(): KeyChange[] {
    return this.#held.splice(0);
  }
}

/** These times are in UTC and have a fixed width, so they sort as text. */
function boundOf({ time, before }: KeyChange): string | undefined {
  return time ?? before;
}
