/** Reads one page of keys: either the keys and directories directly under a prefix, or the results of a search. */

import { readRange, readValues } from '../api/keys-api.js';
import { keyText, startAfterFolder, startAfterKey } from '../text/key-text.js';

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
 * @property {number} revision the revision of the first read
 * @property {string | null} next the start of the next page as base64, or null on the last page
 */

const pageRows = 50;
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
    // If a response has fewer items than requested although `more` is set, it hit the server's size limit in bytes.
    const isFull = rows.length >= pageRows || response.items.length < pageRows || responses === maxRequests;
    if (!response.more || isFull) break;
    start = startAfter(rows);
    response = await readRange({ prefix, from_base64: start, limit: String(pageRows) }, signal);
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
export function addRows(rows, items, prefix, position) {
  for (const [at, item] of items.entries()) {
    const slash = item.key?.indexOf('/', prefix.length) ?? -1;
    const folder = item.key?.slice(0, slash + 1) ?? '';
    const last = rows.at(-1);
    if (slash < 0) rows.push({ ...item, position: position + at });
    else if (last !== undefined && 'folder' in last && last.folder === folder) last.items.push(item);
    else rows.push({ folder, keyCount: null, items: [item], position: position + at });
  }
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
  const wanted = contains.toLowerCase();
  /** @type {KeyValue[]} */
  const found = [];
  let start = from;
  let [count, revision] = [0, 0];
  for (;;) {
    const query = { prefix, from_base64: start, keys_only: 'true', limit: String(searchedAtOnce) };
    const { items, more, ...response } = await readRange(query, signal);
    if (start === from) ({ count, revision } = response);
    const matching = items.filter((item) => (item.key ?? keyText(item)).toLowerCase().includes(wanted));
    found.push(...matching.slice(0, pageRows - found.length));
    const last = found.length === pageRows ? found.at(-1) : items.at(-1);
    if (found.length === pageRows || !more || last === undefined) {
      const next = found.length === pageRows && last !== undefined ? startAfterKey(last) : null;
      return { rows: await readValues(found, signal), count, revision, next };
    }
    start = startAfterKey(last);
    progress(count - response.count + items.length, count);
  }
}
