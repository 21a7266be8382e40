/** Finds the locks among a page's rows, and reads each one's present state from its whole queue. */
import { readValues } from '../api/keys-api.js';
import { rangeOfKey } from '../api/permissions.js';
import { pageRows, searchFor } from './listing.js';
import { isHolder, isRegistration, lockOf, readQueue, readQueuedTime } from './locks.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */
/** @typedef {import('./listing.js').Page['rows'][number]} Row */
/** @typedef {import('./locks.js').Queue} Queue */
/**
 * The state of a key's entry, or of the first entry in a folder.
 * @typedef {object} LockState
 * @property {KeyValue} entry
 * @property {number} position 0 for the oldest entry
 * @property {number} entryCount
 * @property {boolean} isHolder
 * @property {KeyValue | null} blocker
 * @property {import('./locks.js').QueuedTime | null} queued
 */
/** @typedef {{ row: Row, lock: LockState | null }} LabeledRow */

/**
 * Puts the entries of each lock in the order of its queue, and drops those that have left it since the listing.
 * @param {import('./listing.js').Page} page @param {import('../page/location.js').KeysPlace} place
 * @param {AbortSignal} signal
 * @returns {Promise<LabeledRow[]>}
 */
export async function labelLocks({ rows, next }, { prefix, contains, from }, signal) {
  const matches = searchFor(contains);
  const groups = Map.groupBy(rows, (row) => lockOfRow(row) ?? row);
  const labeled = Array.from(groups, async ([lock, group]) => {
    const queue = typeof lock === 'string' ? await readQueue(lock, signal) : null;
    if (queue === null) return group.map((row) => ({ row, lock: null }));
    const [first] = group;
    if (first !== undefined && 'folder' in first)
      return [{ row: first, lock: await readState(queue, 0, first.items, signal) }];
    const listed = /** @type {KeyValue[]} */ (group);
    const isListed = (/** @type {KeyValue} */ entry) => listed.some(({ key }) => key === entry.key);
    const matching = queue.entries.filter((entry) => entry.key?.startsWith(prefix) && matches(entry));
    const shown = pageOfQueue(matching, from, next);
    const unlisted = shown.filter((entry) => !isListed(entry));
    const known = [...listed, ...(await readValues(unlisted, signal))];
    const states = await Promise.all(shown.map((one) => readState(queue, queue.entries.indexOf(one), known, signal)));
    return states.flatMap((state) =>
      state === null || isRegistration(state.entry) ? [] : { row: state.entry, lock: state },
    );
  });
  return (await Promise.all(labeled)).flat();
}

/**
 * Pages are cut by key. A page with the 51st to 100th entries by key shows the 51st to 100th of the queue instead.
 * @param {KeyValue[]} entries @param {string} from @param {string | null} next the bounds of the page, as base64
 */
function pageOfQueue(entries, from, next) {
  const keys = entries.map((entry) => rangeOfKey(entry).from);
  const countBefore = (/** @type {string} */ bound) => keys.filter((key) => key < bound).length;
  const start = countBefore(atob(from));
  return entries.slice(start, Math.min(start + pageRows, next === null ? entries.length : countBefore(atob(next))));
}

/** The directory of the lock that the row is, or is an entry of. @param {Row} row @returns {string | null} */
export function lockOfRow(row) {
  if ('folder' in row) return row.items.some((item) => lockOfRow(item) === row.folder) ? row.folder : null;
  return isRegistration(row) ? null : lockOf(row);
}

/**
 * @param {Queue} queue @param {number} position @param {KeyValue[]} listed keys with their values
 * @param {AbortSignal} signal @returns {Promise<LockState | null>}
 */
async function readState(queue, position, listed, signal) {
  const { entries, blocker } = queue;
  const found = entries[position];
  if (found === undefined) return null;
  const known = listed.find(({ key, mod_revision }) => key === found.key && mod_revision === found.mod_revision);
  const [[entry = found], queued] = await Promise.all([
    known === undefined ? readValues([found], signal) : [known],
    readQueuedTime(found),
  ]);
  return { entry, position, entryCount: entries.length, isHolder: isHolder(found, queue), blocker, queued };
}
