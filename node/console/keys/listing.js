/** Reads one page of keys: either the keys and directories directly under a prefix, or the results of a search. */

import { readRange, readValues } from '../api/keys-api.js';
import { keyBytes, keyText, startAfterFolder, startAfterKey } from '../text/key-text.js';
import { decode } from '../text/visible-text.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */
/**
 * @typedef {object} Folder
 * @property {string} folder the key prefix, including the trailing slash
 * @property {number | null} keyCount null if the page ends before the count is known
 * @property {KeyValue[]} items its first keys
 */
/** @typedef {(KeyValue | Folder) & { position: number }} Row `position`: key offset from the start of the page */
/**
 * @typedef {object} Page
 * @property {(KeyValue | Folder)[]} rows
 * @property {number} count the number of keys from the first row on
 * @property {number} revision the revision at which the keys were listed
 * @property {string | null} next the start of the next page as base64, or null on the last page
 */

export const pageRows = 50;
/** Maximum requests per page, however few rows they yield. Each directory may cost one request. */
const maxRequests = 20;
/** Keys fetched per request during a search. */
const searchedAtOnce = 5000;

/** @returns {Promise<Page>} */
export async function listFolder(
  /** @type {import('../page/location.js').KeysPlace} */ { prefix, from },
  /** @type {AbortSignal} */ signal,
) {
  /** @type {Row[]} */
  const rows = [];
  let start = from;
  let response = await readRange({ prefix, from_base64: start, limit: String(pageRows) }, signal);
  const { count, revision } = response;
  for (let responses = 1; ; responses++) {
    addRows(rows, response.items, prefix, count - response.count);
    // A short response with `more` hit the server's limit in bytes. That ends the page, unless a folder can be skipped.
    const isHeavy = response.items.length < pageRows && !('folder' in (rows.at(-1) ?? {}));
    const isFull = rows.length >= pageRows || isHeavy || responses === maxRequests;
    if (!response.more || isFull) break;
    start = startAfter(rows);
    // The folders' counts are differences between responses, so all must describe one revision.
    const query = { prefix, from_base64: start, limit: String(pageRows), revision: String(revision) };
    response = await readRange(query, signal);
  }
  countKeys(rows, response.more ? null : count);
  const isCut = response.more || rows.length > pageRows;
  rows.splice(pageRows);
  return { rows, count, revision, next: isCut ? startAfter(rows) : null };
}

/**
 * Adds consecutive keys to the rows, with one row per directory.
 * @param {Row[]} rows
 * @param {KeyValue[]} items
 * @param {string} prefix
 * @param {number} position the position of the first item
 */
function addRows(rows, items, prefix, position) {
  for (const [at, item] of items.entries()) {
    const folder = folderOf(item, prefix);
    const last = rows.at(-1);
    if (folder === null) rows.push({ ...item, position: position + at });
    else if (last !== undefined && 'folder' in last && last.folder === folder) last.items.push(item);
    else rows.push({ folder, keyCount: null, items: [item], position: position + at });
  }
}

/**
 * The directory directly under the prefix that contains the key. A name that is not UTF-8 cannot be a prefix in the
 * URL, so its keys are listed one by one.
 * @param {KeyValue} item @param {string} prefix
 */
function folderOf(item, prefix) {
  const bytes = keyBytes(item);
  const slash = bytes.indexOf(0x2f, keyBytes({ key: prefix }).length);
  return slash < 0 ? null : decode(bytes.subarray(0, slash + 1));
}

/** @param {Row[]} rows @param {number | null} end the position after the last row, or null if unknown */
function countKeys(rows, end) {
  for (const [at, row] of rows.entries()) {
    const next = rows[at + 1]?.position ?? end;
    if ('folder' in row && next !== null) row.keyCount = next - row.position;
  }
}

function startAfter(/** @type {Row[]} */ rows) {
  const last = rows.at(-1);
  if (last === undefined) return '';
  return 'folder' in last ? startAfterFolder(last.folder) : startAfterKey(last);
}

/**
 * Scans the keys under the prefix in batches until a page of matches is full.
 * @returns {Promise<Page>}
 */
export async function searchKeys(
  /** @type {import('../page/location.js').KeysPlace} */ { prefix, contains, from },
  /** @type {AbortSignal} */ signal,
  /** @type {(searched: number, count: number) => void} */ progress,
) {
  const matches = searchFor(contains);
  /** @type {KeyValue[]} */
  const found = [];
  let start = from;
  let [count, revision] = [0, 0];
  for (;;) {
    const query = { prefix, from_base64: start, keys_only: 'true', limit: String(searchedAtOnce) };
    const { items, more, ...response } = await readRange(query, signal);
    if (start === from) ({ count, revision } = response);
    const matching = items.filter(matches);
    const isCut = more || found.length + matching.length > pageRows;
    found.push(...matching.slice(0, pageRows - found.length));
    const last = found.length === pageRows ? found.at(-1) : items.at(-1);
    if (found.length === pageRows || !more || last === undefined) {
      const next = isCut && last !== undefined ? startAfterKey(last) : null;
      return { rows: await readValues(found, signal), count, revision, next };
    }
    start = startAfterKey(last);
    progress(count - response.count + items.length, count);
  }
}

/** Returns the test of a search. @param {string} contains */
export function searchFor(contains) {
  const wanted = fold(contains);
  return (/** @type {KeyValue} */ item) => fold(item.key ?? keyText(item)).includes(wanted);
}

/**
 * Ignores case and the composition of accents. Upper case has only one sigma, and İ decomposes to I and a dot.
 * @param {string} text
 */
function fold(text) {
  return text.toUpperCase().normalize('NFD').replaceAll('I\u0307', 'I');
}
