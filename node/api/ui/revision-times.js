/**
 * When a revision was written, as the clock of the members showed it. They note the time every ten seconds and tell only
 * which revision a time had, so this asks for times until they enclose the revision as closely.
 */
import { element, setText } from './dom.js';
import { call, Refusal } from './keys-api.js';

const precisionMs = 10_000;
const mostRemembered = 1000;

/** @typedef {{ timeMs: number, isEarlier: boolean }} Moment `isEarlier`: it was before that, and history goes back no further */

/** Each revision that was looked for: its time never changes. @type {Map<number, Promise<Moment | null>>} */
const moments = new Map();

/** A place in a text for the time of a revision, such as " since 14:05:20", which comes when it is known. */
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

/** A time of today without its day. */
export function clockOf(/** @type {Date} */ time) {
  const isToday = time.toDateString() === new Date().toDateString();
  return isToday ? time.toLocaleTimeString('en-GB') : time.toLocaleString('en-GB');
}

/** @returns {Promise<Moment | null>} null where the members do not tell */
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
  // The search goes back in ever longer steps until it is before the revision, and then halves what is left.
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
      // The clock of this computer may be ahead of the members'.
      if (error.code === 'future_revision') laterMs = atMs;
      else if (error.code === 'compacted') earlierMs = atMs;
      else throw error;
      compactedRevision = error.compactedRevision;
    }
  }
  return { timeMs: laterMs, isEarlier: revision <= compactedRevision };
}
