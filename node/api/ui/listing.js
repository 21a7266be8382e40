/** Reads one page of keys: those right below a prefix and the folders beside them, or those that contain a text. */
import { keyText, startAfterFolder, startAfterKey } from './key-text.js';
import { readRange, readValues } from './keys-api.js';

/** @typedef {import('./keys-api.js').KeyValue} KeyValue */
/**
 * @typedef {object} Folder
 * @property {string} folder its name, from the beginning of its keys to the slash
 * @property {number | null} keyCount null where the page ends before it is known
 * @property {KeyValue[]} items its first keys
 */
/** @typedef {(KeyValue | Folder) & { position: number }} Row `position`: among the keys, from the page's first on */
/**
 * @typedef {object} Page
 * @property {(KeyValue | Folder)[]} rows
 * @property {number} count of all keys from the first row on
 * @property {number} revision at which the reading began
 * @property {string | null} next where the next page begins, as base64; null after the last row
 */

const pageRows = 50;
/** A page ends after so many answers, however few rows they gave: each folder may cost one. */
const mostAnswers = 20;
/** How many keys one answer of a search has. */
const searchedAtOnce = 5000;

/** @returns {Promise<Page>} */
export async function listFolder(
  /** @type {import('./location.js').KeysPlace} */ { prefix, from },
  /** @type {AbortSignal} */ signal,
) {
  /** @type {Row[]} */
  const rows = [];
  let start = from;
  let answer = await readRange({ prefix, from_base64: start, limit: String(pageRows) }, signal);
  const { count, revision } = answer;
  for (let answers = 1; ; answers++) {
    addRows(rows, answer.items, prefix, count - answer.count);
    // An answer that has less than was asked for, and more to come, has as many bytes as a page may have.
    const isFull = rows.length >= pageRows || answer.items.length < pageRows || answers === mostAnswers;
    if (!answer.more || isFull) break;
    start = startAfter(rows);
    answer = await readRange({ prefix, from_base64: start, limit: String(pageRows) }, signal);
  }
  countKeys(rows, answer.more ? null : count);
  const isCut = answer.more || rows.length > pageRows;
  rows.splice(pageRows);
  return { rows, count, revision, next: isCut ? startAfter(rows) : null };
}

/**
 * Puts keys that follow each other into rows, one for all that are in the same folder.
 * @param {Row[]} rows @param {KeyValue[]} items @param {string} prefix @param {number} position that of the first item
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

/** @param {Row[]} rows @param {number | null} end position after the last row; null where it is unknown */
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
 * Searches the keys that have the prefix, some thousand at a time, until a page is full.
 * @returns {Promise<Page>}
 */
export async function searchKeys(
  /** @type {import('./location.js').KeysPlace} */ { prefix, contains, from },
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
    const { items, more, ...answer } = await readRange(query, signal);
    if (start === from) ({ count, revision } = answer);
    const matching = items.filter((item) => keyText(item).toLowerCase().includes(wanted));
    found.push(...matching.slice(0, pageRows - found.length));
    const last = found.length === pageRows ? found.at(-1) : items.at(-1);
    if (found.length === pageRows || !more || last === undefined) {
      const next = found.length === pageRows && last !== undefined ? startAfterKey(last) : null;
      return { rows: await readValues(found, signal), count, revision, next };
    }
    start = startAfterKey(last);
    progress(count - answer.count + items.length, count);
  }
}
