/** Reads the queues of locks. Each contender creates a key in the lock's directory, named after its lease ID. */
import { codeOf } from '../api/call.js';
import { hasExactTime } from '../api/change-times.js';
import { readHistory, readRange } from '../api/keys-api.js';
import { keyBytes, keyText } from '../text/key-text.js';
import { decode } from '../text/visible-text.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */
/**
 * @typedef {object} Queue
 * @property {KeyValue[]} entries in order of arrival, without values
 * @property {KeyValue | null} blocker a key under the lock's name that is older than every entry. etcd's clients wait
 *   for every older key, even if it belongs to a nested lock.
 */
/** @typedef {{ time: string, isExact: boolean }} QueuedTime if it is not exact, it is an upper bound */

/** @typedef {'holder' | 'waiter' | 'registration' | 'unknown'} Role */

/** The largest page of a range. The console says nothing about a lock with more keys under its name. */
const mostKeys = 10_000;
const mostChanges = 100;
const mostKnownTimes = 1000;

/**
 * By key and creation revision. The member's upper bound for a recent change moves with its clock.
 * @type {Map<string, QueuedTime | null>}
 */
const knownTimes = new Map();

/**
 * Entries are named in decimal by Quorate's client, and in hexadecimal by etcd's clients.
 * @param {import('../text/key-text.js').KeyName} key
 * @param {string | null | undefined} lease
 */
export function isLockKey(key, lease) {
  return !!lease && [lease, BigInt(lease).toString(16)].some((name) => keyText(key).endsWith(`/${name}`));
}

/** Whether the value is an endpoint record of etcd's naming library, whose keys often end in their lease ID too. */
export function isRegistration(/** @type {{ value?: string }} */ { value = '' }) {
  return /^\{\s*"Op":\s*\d+,\s*"Addr":\s*"/.test(value);
}

/** The directory of the lock whose entry this key is, or null. @param {KeyValue} item */
export function lockOf(item) {
  return item.key !== undefined && isLockKey(item, item.lease)
    ? item.key.slice(0, item.key.lastIndexOf('/') + 1)
    : null;
}

/** Whether an entry holds its lock. @param {KeyValue} entry @param {Queue} queue */
export function isHolder(entry, { entries, blocker }) {
  const isOfEtcd = entry.key?.endsWith(`/${BigInt(entry.lease ?? 0).toString(16)}`);
  return entry.key === entries[0]?.key && (blocker === null || !isOfEtcd);
}

/**
 * @param {string} folder @param {AbortSignal | null} signal
 * @returns {Promise<Queue | null>} null if the user cannot read the whole queue
 */
export async function readQueue(folder, signal) {
  const query = { prefix: folder, keys_only: 'true', limit: String(mostKeys) };
  const response = await readRange(query, signal).catch((error) => {
    if (codeOf(error) === 'permission_denied') return null;
    throw error;
  });
  if (response === null || response.more) return null;
  const items = response.items.sort((a, b) => a.create_revision - b.create_revision);
  const entries = items.filter((item) => lockOf(item) === folder);
  const [oldest] = items;
  const isBlocked = oldest !== undefined && oldest.create_revision < (entries[0]?.create_revision ?? 0);
  return { entries, blocker: isBlocked ? oldest : null };
}

/**
 * What a key that is named after its lease is to its lock.
 * @param {import('../text/key-text.js').KeyName} name @param {import('../api/keys-api.js').Value} value
 * @returns {Promise<Role>}
 */
export async function readRole(name, { bytes }) {
  if (isRegistration({ value: decode(bytes) ?? '' })) return 'registration';
  const key = decode(keyBytes(name));
  const queue = key === null ? null : await readQueue(key.slice(0, key.lastIndexOf('/') + 1), null);
  const entry = queue?.entries.find((one) => one.key === key);
  if (queue === null || entry === undefined) return 'unknown';
  return isHolder(entry, queue) ? 'holder' : 'waiter';
}

/**
 * When an entry joined its queue. The store does not record when it acquired the lock.
 * @param {KeyValue} entry @returns {Promise<QueuedTime | null>}
 */
export async function readQueuedTime(entry) {
  const id = `${entry.create_revision} ${entry.key}`;
  const known = knownTimes.get(id);
  if (known !== undefined) return known;
  const history = await readHistory(entry, Math.min(entry.version, mostChanges), undefined).catch(() => null);
  if (history === null) return null;
  const oldest = history.changes.findLast(({ item }) => item.create_revision === entry.create_revision);
  const time = oldest?.time ?? oldest?.before;
  const isExact = oldest?.item.version === 1 && hasExactTime(oldest);
  const queued = time === undefined ? null : { time, isExact };
  if (knownTimes.size >= mostKnownTimes) knownTimes.clear();
  knownTimes.set(id, queued);
  return queued;
}
