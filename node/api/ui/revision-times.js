/**
 * Finds when a revision was written, according to the members' clock. Members record the time every ten seconds, and
 * the API maps only from time to revision. This module therefore runs a binary search over times, to a precision of ten
 * seconds.
 */
import { element, setText } from './dom.js';
import { call, Refusal } from './keys-api.js';

const precisionMs = 10_000;
const mostRemembered = 1000;

/** @typedef {{ timeMs: number, isEarlier: boolean }} Moment `isEarlier`: the revision was compacted */

/** Cache by revision. A revision's time never changes. @type {Map<number, Promise<Moment | null>>} */
const moments = new Map();

/** Returns an element that is filled in asynchronously with a revision's time, such as " since 14:05:20". */
export function momentOf(/** @type {number} */ revision, words = '') {
  const shown = element('time', { class: 'note' });
  void findMoment(revision).then((moment) => {
    if (moment === null) return;
    const time = new Date(moment.timeMs);
    setText(shown, `${words}${moment.isEarlier ? 'before ' : ''}${clockOf(time)}`);
    shown.setAttribute('datetime', time.toISOString());
  });
  return shown;
}

/** Formats a time, omitting the date if it is today. */
export function clockOf(/** @type {Date} */ time) {
  const isToday = time.toDateString() === new Date().toDateString();
  return isToday ? time.toLocaleTimeString('en-GB') : time.toLocaleString('en-GB');
}

/** @returns {Promise<Moment | null>} null if the lookup fails */
function findMoment(/** @type {number} */ revision) {
  const known = moments.get(revision);
  if (known !== undefined) return known;
  if (moments.size >= mostRemembered) moments.clear();
  const moment = search(revision).catch(() => null);
  moments.set(revision, moment);
  return moment;
}

/** @returns {Promise<Moment>} */
async function search(/** @type {number} */ revision) {
  let laterMs = Date.now();
  /** @type {number | null} */
  let earlierMs = null;
  let compactedRevision = 0;
  // Step back exponentially to a time before the revision, then bisect.
  for (let stepMs = precisionMs; earlierMs === null || laterMs - earlierMs > precisionMs; stepMs *= 4) {
    /** @type {number} */
    const atMs = earlierMs === null ? laterMs - stepMs : (earlierMs + laterMs) / 2;
    try {
      const response = await call(`v1/revision?at=${new Date(atMs).toISOString()}`, {});
      const noted = await response.json();
      if (noted.revision < revision) earlierMs = atMs;
      else laterMs = Math.min(atMs, Date.parse(noted.time));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // The browser's clock may be ahead of the members' clocks.
      if (error.code === 'future_revision') laterMs = atMs;
      else if (error.code === 'compacted') earlierMs = atMs;
      else throw error;
      compactedRevision = error.compactedRevision;
    }
  }
  return { timeMs: laterMs, isEarlier: revision <= compactedRevision };
}
