/**
 * Keeps a page of keys current. It polls the revision that the cluster view reports, because a watch would hold one of
 * the browser's few connections for each tab.
 */
import { Refusal } from '../api/call.js';
import { listFolder, searchKeys } from './listing.js';
import { labelLocks, lockOfRow } from './lock-states.js';

/** @typedef {import('./listing.js').Page} Page */
/**
 * @typedef {object} Listener
 * @property {() => number | undefined} storeRevision the member's current revision, if it is known
 * @property {(page: Page, rows: import('./lock-states.js').LabeledRow[]) => void} show
 * @property {(searched: number, count: number) => void} progress
 * @property {(error: unknown) => void} failed the read is repeated
 */

/** Listing the keys may take at most this fraction of the time, however often they change. */
const largestShareOfTime = 1 / 20;
const shortestPauseMs = 300;
/** A listing can be slow because of an election, which must not delay the next one for minutes. */
const longestListingPauseMs = 10_000;
const pollMs = 100;
const retryMs = 2000;

/**
 * A listing can be slow and is then rare, so the locks on the page are read on their own, after every change.
 * @param {import('../page/location.js').KeysPlace} place @param {Listener} listener @param {AbortSignal} left
 * @returns {Promise<Refusal | null>} the refusal that has ended it, or null if the user has left
 */
export async function followPage(place, { storeRevision, show, progress, failed }, left) {
  const ended = new AbortController();
  const signal = AbortSignal.any([left, ended.signal]);
  const isSearch = place.contains !== '';
  /** @type {Page | null} */
  let page = null;
  const firstListing = Promise.withResolvers();

  const list = async () => {
    const startMs = performance.now();
    const read = await (isSearch ? searchKeys(place, signal, progress) : listFolder(place, signal));
    page = read;
    firstListing.resolve(undefined);
    const pauseMs = Math.max(shortestPauseMs, (performance.now() - startMs) / largestShareOfTime);
    await pause(isSearch ? pauseMs : Math.min(pauseMs, longestListingPauseMs));
    await until(() => storeRevision() !== read.revision, signal);
  };
  const label = async () => {
    const [labeled, revision] = [page, storeRevision()];
    if (labeled === null) return firstListing.promise;
    const rows = await labelLocks(labeled, place, signal);
    if (signal.aborted) return;
    show(labeled, rows);
    const hasLocks = labeled.rows.some(lockOfRow);
    if (hasLocks) await pause(shortestPauseMs);
    await until(() => page !== labeled || (hasLocks && storeRevision() !== revision), signal);
  };
  const repeat = async (/** @type {() => Promise<void>} */ step) => {
    while (!signal.aborted) {
      try {
        await step();
      } catch (error) {
        if (signal.aborted) break;
        if (needsUser(error)) return error;
        failed(error);
        await pause(retryMs);
      }
    }
    return null;
  };
  return Promise.race([repeat(list), repeat(label)]).finally(() => ended.abort());
}

/** @param {unknown} error @returns {error is Refusal} */
function needsUser(error) {
  return (
    error instanceof Refusal && ['invalid_request', 'unauthenticated', 'permission_denied'].includes(error.code ?? '')
  );
}

/** @param {() => boolean} condition @param {AbortSignal} signal */
async function until(condition, signal) {
  while (!signal.aborted && !condition()) await pause(pollMs);
}

/** Waits for `ms`, and then until the tab is visible. */
async function pause(/** @type {number} */ ms) {
  await new Promise((resolve) => setTimeout(resolve, ms));
  while (document.hidden) {
    await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
  }
}
