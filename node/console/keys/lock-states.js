/** Finds the locks among a page's rows, and reads each one's state from its whole queue. */
import { readValues } from '../api/keys-api.js';
import { isHolder, lockOf, readQueue, readQueuedTime } from './locks.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */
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

/**
 * @param {import('./listing.js').Page} page @param {AbortSignal} signal
 * @returns {Promise<(LockState | null)[]>} one element for each row
 */
export function readLockStates({ rows, revision }, signal) {
  /** @type {Map<string, ReturnType<typeof readQueue>>} */
  const queues = new Map();
  return Promise.all(
    rows.map(async (row) => {
      const folder = 'folder' in row ? row.items.map(lockOf).find((lock) => lock === row.folder) : lockOf(row);
      if (!folder) return null;
      if (!queues.has(folder)) queues.set(folder, readQueue(folder, revision, signal));
      const queue = await queues.get(folder);
      if (!queue) return null;
      const position = 'folder' in row ? 0 : queue.entries.findIndex(({ key }) => key === row.key);
      const found = queue.entries[position];
      if (found === undefined) return null;
      const entry = 'folder' in row ? await withValue(found, row.items, signal) : row;
      const { entries, blocker } = queue;
      const queued = await readQueuedTime(entry);
      return { entry, position, entryCount: entries.length, isHolder: isHolder(entry, queue), blocker, queued };
    }),
  );
}

/** @param {KeyValue} entry @param {KeyValue[]} listed @param {AbortSignal} signal */
async function withValue(entry, listed, signal) {
  return listed.find(({ key }) => key === entry.key) ?? (await readValues([entry], signal))[0] ?? entry;
}
