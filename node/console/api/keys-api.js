/** The console's key-value API calls. Keys that cannot appear in a path are sent in the query, as base64. */

import { keyBytes, nameOf, startAfterKey } from '../text/key-text.js';
import { call, codeOf } from './call.js';
import { parseEtag } from './etag.js';

/** @typedef {import('../../../client/api/keys.ts').ApiKeyValue} KeyValue */
/** @typedef {import('../text/key-text.js').KeyName} KeyName */
/** @typedef {{ bytes: Uint8Array<ArrayBuffer>, revision: number, lease: string | null }} Value */
/** @typedef {import('./call.js').OnUnknown} OnUnknown */

/** Only serializable reads work while the member has no leader. @type {Record<string, string>} */
let readParameters = {};

export function allowStaleReads(/** @type {boolean} */ isAllowed) {
  readParameters = isAllowed ? { consistency: 'serializable' } : {};
}

export function areReadsStale() {
  return 'consistency' in readParameters;
}

/** @returns {Promise<import('../../../client/api/keys.ts').ApiRangeResponse>} */
export async function readRange(
  /** @type {Record<string, string>} */ query,
  /** @type {AbortSignal | null} */ signal = null,
) {
  return (await call(`v1/kv?${given({ ...query, ...readParameters })}`, { signal })).json();
}

/**
 * Fetches the values for keys-only items. Returns the items unchanged if the values are too large in total, or if
 * there is no leader to run the transaction.
 * @returns {Promise<KeyValue[]>}
 */
export async function readValues(/** @type {KeyValue[]} */ items, /** @type {AbortSignal} */ signal) {
  if (items.length === 0 || areReadsStale()) return items;
  try {
    const { results } = await transact({ then: items.map((item) => ({ get: nameOf(item) })) }, { signal });
    return results.flatMap((result) => ('get' in result ? result.get.items : []));
  } catch (error) {
    if (codeOf(error) === 'too_large') return items;
    throw error;
  }
}

/**
 * @param {import('../../../client/api/keys.ts').ApiTxn} txn
 * @param {{ signal: AbortSignal } | { onUnknown: OnUnknown }} options for a read, or for a write
 * @returns {Promise<import('../../../client/api/keys.ts').ApiTxnResponse>}
 */
export async function transact(txn, options) {
  return (await call('v1/txn', { method: 'POST', body: JSON.stringify(txn), ...options })).json();
}

/** @returns {Promise<Value | null>} null if the key does not exist */
export async function readKey(/** @type {KeyName} */ item) {
  try {
    const response = await call(urlOf(item, readParameters));
    const value = {
      bytes: new Uint8Array(await response.arrayBuffer()),
      revision: parseEtag(response.headers.get('etag')),
      lease: response.headers.get('x-quorate-lease'),
    };
    return response.headers.has('x-quorate-version') && !Number.isNaN(value.revision)
      ? value
      : await readKeyAsRange(item);
  } catch (error) {
    if (codeOf(error) === 'key_not_found') return null;
    throw error;
  }
}

/** A proxy may remove the headers with the revision and the lease. A range has them in its body. */
async function readKeyAsRange(/** @type {KeyName} */ name) {
  const [item] = (await readRange({ from_base64: keyBytes(name).toBase64(), to_base64: startAfterKey(name) })).items;
  if (item === undefined) return null;
  const bytes =
    item.value === undefined ? Uint8Array.fromBase64(item.value_base64 ?? '') : new TextEncoder().encode(item.value);
  return { bytes, revision: item.mod_revision, lease: item.lease ?? null };
}

/**
 * Reads a page of a key's history, newest first, continuing from the previous response's cursor.
 * @returns {Promise<import('../../../client/api/keys.ts').ApiHistory>}
 */
export async function readHistory(
  /** @type {KeyName} */ { key, key_base64 },
  /** @type {number} */ limit,
  /** @type {string | undefined} */ cursor,
) {
  const query = { key: key ?? '', key_base64: key_base64 ?? '', limit: String(limit), cursor: cursor ?? '' };
  return (await call(`v1/history?${given({ ...query, ...readParameters })}`, {})).json();
}

/**
 * @param {KeyName} item
 * @param {string | Uint8Array<ArrayBuffer>} body
 * @param {number | null} revision the expected current revision, or null if the key must not exist
 * @param {string | null} lease
 * @param {OnUnknown} onUnknown
 * @returns {Promise<number>} the new revision
 */
export async function writeKey(item, body, revision, lease, onUnknown) {
  const headers = revision === null ? { 'if-none-match': '*' } : { 'if-match': `"${revision}"` };
  const response = await call(urlOf(item, lease === null ? {} : { lease }), {
    method: 'PUT',
    headers,
    body,
    onUnknown,
  });
  return (await response.json()).revision;
}

/**
 * @param {KeyName} item @param {number} revision @param {OnUnknown} onUnknown
 * @returns {Promise<import('../../../client/api/keys.ts').ApiDeleteResponse>}
 */
export async function deleteKey(item, revision, onUnknown) {
  return (await call(urlOf(item), { method: 'DELETE', headers: { 'if-match': `"${revision}"` }, onUnknown })).json();
}

/**
 * @param {string} prefix @param {number} revision @param {OnUnknown} onUnknown
 * @returns {Promise<import('../../../client/api/keys.ts').ApiDeleteResponse | null>} null, with nothing deleted, if a
 *   key under the prefix was created after the revision
 */
export async function deletePrefix(prefix, revision, onUnknown) {
  const keys = { key: prefix, prefix: true };
  const { results } = await transact(
    { if: [{ ...keys, comparison: '<', create_revision: revision + 1 }], then: [{ delete: keys }] },
    { onUnknown },
  );
  return results.find((result) => 'delete' in result)?.delete ?? null;
}

/**
 * @param {string} id @param {AbortSignal | null} signal
 * @returns {Promise<import('../../../client/api/leases.ts').ApiLeaseStatus>}
 */
export async function readLease(id, signal) {
  return (await call(`v1/leases/${id}`, { signal })).json();
}

/** @param {string} id @returns {Promise<KeyName[]>} */
export async function readLeaseKeys(id) {
  /** @type {import('../../../client/api/leases.ts').ApiLeaseStatus} */
  const { keys = [], keys_base64 = [] } = await (await call(`v1/leases/${id}?keys=true`)).json();
  return [...keys.sort().map((key) => ({ key })), ...keys_base64.sort().map((key_base64) => ({ key_base64 }))];
}

/** Never repeats the request, because the lease may have other keys by then. @param {string} id */
export async function revokeLease(id) {
  await call(`v1/leases/${id}`, {
    method: 'DELETE',
    onUnknown: (outcome) => {
      throw outcome;
    },
  });
}

function urlOf(/** @type {KeyName} */ item, /** @type {Record<string, string>} */ more = {}) {
  // Keep the key out of the path, where URL parsing collapses dot segments and some proxies collapse slashes.
  return `v1/kv?${new URLSearchParams({ ...nameOf(item), ...more })}`;
}

/** Builds a query without the empty parameters. */
function given(/** @type {Record<string, string>} */ query) {
  return new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ''));
}
