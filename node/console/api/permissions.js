/**
 * The logged-in user's permissions, as far as the console knows them. The member enforces them, so the console allows
 * everything if they are unknown, as with a client certificate.
 */
import { keyBytes } from '../text/key-text.js';
import { areReadsStale } from './keys-api.js';
import { readPermissions, session } from './user.js';

/** @typedef {{ from: string, to: string }} KeyRange half-open, with one character per byte, so that `<` orders keys */

export const afterAllKeys = '\u0100';

/**
 * Sorted by their first key. Null if unknown or unrestricted.
 * @type {{ read: KeyRange[], write: KeyRange[] } | null}
 */
let granted = null;
/** Users and roles still exist while authentication is disabled, but restrict nothing. */
let isEnforced = true;

/** Dispatches `change`. */
export const permissions = new EventTarget();

session.addEventListener('end', () => setGranted(null));

export function enforcePermissions(/** @type {boolean} */ isAuthEnabled) {
  isEnforced = isAuthEnabled;
  if (!isEnforced) setGranted(null);
}

/** Call this after a read of keys, which renews the user's token. */
export async function refreshPermissions() {
  // Without a leader, the request would only delay the keys.
  if (areReadsStale()) return;
  const all = await readPermissions().catch(() => null);
  if (all === null || !isEnforced) return setGranted(null);
  setGranted({
    read: rangesOf(all.filter(({ permType }) => permType !== 'WRITE')),
    write: rangesOf(all.filter(({ permType = 'READ' }) => permType !== 'READ')),
  });
}

function setGranted(/** @type {typeof granted} */ next) {
  if (JSON.stringify(next) === JSON.stringify(granted)) return;
  granted = next;
  permissions.dispatchEvent(new Event('change'));
}

function rangesOf(/** @type {import('./user.js').Permission[]} */ grants) {
  const distinct = new Map(grants.map((one) => [`${one.key} ${one.range_end}`, one]));
  const ranges = Array.from(distinct.values(), ({ key = '', range_end = '' }) => {
    const [from, to] = [atob(key), atob(range_end)];
    return to === '' ? rangeOfKey({ key_base64: key }) : { from, to: to === '\0' ? afterAllKeys : to };
  });
  return ranges.sort((a, b) => Number(a.from > b.from) - Number(a.from < b.from));
}

export function readableRanges() {
  return granted?.read ?? null;
}

export function isReadOnlyUser() {
  return granted?.write.length === 0;
}

export function mayWriteKey(/** @type {import('../text/key-text.js').KeyName} */ key) {
  return mayWrite(rangeOfKey(key));
}

/** Whether the user's roles together cover the range without a gap. */
export function mayWrite(/** @type {KeyRange} */ range) {
  if (granted === null) return true;
  let covered = range.from;
  for (const { from, to } of granted.write) if (from <= covered && to > covered) covered = to;
  return covered >= range.to;
}

/** @returns {KeyRange} */
export function rangeOfKey(/** @type {import('../text/key-text.js').KeyName} */ key) {
  const from = atob(keyBytes(key).toBase64());
  return { from, to: `${from}\0` };
}

/** @returns {KeyRange} */
export function rangeOfPrefix(/** @type {string} */ prefix) {
  const { from } = rangeOfKey({ key: prefix });
  // UTF-8 has no byte 0xff, so the increment never carries.
  const to = from.replace(/.$/s, (last) => String.fromCharCode(last.charCodeAt(0) + 1));
  return { from, to: to || afterAllKeys };
}
