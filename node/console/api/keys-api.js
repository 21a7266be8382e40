/** The console's key-value API calls. Keys that cannot appear in a path are sent in the query, as base64. */
import { fromBase64, toBase64 } from '../text/bytes-text.js';
import { keyBytes, nameOf, startAfterKey } from '../text/key-text.js';
import { parseEtag } from './etag.js';
import { logInAgain, userHeaders } from './user.js';

/** @typedef {import('../../../client/api/keys.ts').ApiKeyValue} KeyValue */
/** @typedef {import('../text/key-text.js').KeyName} KeyName */
/** @typedef {{ bytes: Uint8Array<ArrayBuffer>, revision: number, version: number, lease: string | null }} Value */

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
    const { results } = await transact({ then: items.map((item) => ({ get: nameOf(item) })) }, signal);
    return results.flatMap((result) => ('get' in result ? result.get.items : []));
  } catch (error) {
    if (error instanceof Refusal && error.code === 'too_large') return items;
    throw error;
  }
}

/**
 * @param {import('../../../client/api/keys.ts').ApiTxn} txn
 * @param {AbortSignal | null} signal
 * @returns {Promise<import('../../../client/api/keys.ts').ApiTxnResponse>}
 */
export async function transact(txn, signal = null) {
  return (await call('v1/txn', { method: 'POST', body: JSON.stringify(txn), signal })).json();
}

/** @returns {Promise<Value | null>} null if the key does not exist */
export async function readKey(/** @type {KeyName} */ item) {
  try {
    const response = await call(urlOf(item, readParameters), {});
    const value = {
      bytes: new Uint8Array(await response.arrayBuffer()),
      revision: parseEtag(response.headers.get('etag')),
      version: Number(response.headers.get('x-quorate-version')),
      lease: response.headers.get('x-quorate-lease'),
    };
    return value.version > 0 && !Number.isNaN(value.revision) ? value : await readKeyAsRange(item);
  } catch (error) {
    if (error instanceof Refusal && error.code === 'key_not_found') return null;
    throw error;
  }
}

/** A proxy may remove the headers with the revision and the lease. A range has them in its body. */
async function readKeyAsRange(/** @type {KeyName} */ name) {
  const [item] = (await readRange({ from_base64: toBase64(keyBytes(name)), to_base64: startAfterKey(name) })).items;
  if (item === undefined) return null;
  const bytes = item.value === undefined ? fromBase64(item.value_base64 ?? '') : new TextEncoder().encode(item.value);
  return { bytes, revision: item.mod_revision, version: item.version, lease: item.lease ?? null };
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

/** @param {number | null} revision the expected current revision, or null if the key must not exist */
export async function writeKey(
  /** @type {KeyName} */ item,
  /** @type {string | Uint8Array<ArrayBuffer>} */ value,
  revision,
  /** @type {string | null} */ lease,
) {
  const headers = revision === null ? { 'if-none-match': '*' } : { 'if-match': `"${revision}"` };
  await call(urlOf(item, lease === null ? {} : { lease }), { method: 'PUT', headers, body: value });
}

/** @returns {Promise<import('../../../client/api/keys.ts').ApiDeleteResponse>} */
export async function deleteKey(/** @type {KeyName} */ item, /** @type {number} */ revision) {
  return (await call(urlOf(item), { method: 'DELETE', headers: { 'if-match': `"${revision}"` } })).json();
}

/** @returns {Promise<import('../../../client/api/keys.ts').ApiDeleteResponse>} */
export async function deletePrefix(/** @type {string} */ prefix) {
  return (await call(`v1/kv?${given({ prefix })}`, { method: 'DELETE' })).json();
}

/** @returns {Promise<import('../../../client/api/leases.ts').ApiLeaseStatus>} */
export async function readLease(/** @type {string} */ id, /** @type {AbortSignal} */ signal) {
  return (await call(`v1/leases/${id}`, { signal })).json();
}

export async function revokeLease(/** @type {string} */ id) {
  await call(`v1/leases/${id}`, { method: 'DELETE' });
}

function urlOf(/** @type {KeyName} */ item, /** @type {Record<string, string>} */ more = {}) {
  // Keep the key out of the path, where URL parsing collapses dot segments and some proxies collapse slashes.
  return `v1/kv?${new URLSearchParams({ ...nameOf(item), ...more })}`;
}

/** Builds a query without the empty parameters. */
function given(/** @type {Record<string, string>} */ query) {
  return new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ''));
}

/** An error response from the member, with its error code. */
export class Refusal extends Error {
  code;

  constructor(/** @type {Partial<import('../../../client/api/errors.ts').ApiErrorBody['error']>} */ error, status = 0) {
    super(error.message ?? `the member returned HTTP ${status}`);
    this.code = error.code;
  }
}

/** @returns {Promise<Response>} */
export async function call(/** @type {string} */ url, /** @type {RequestInit} */ init, mayLogIn = true) {
  const headers = { ...userHeaders(), .../** @type {Record<string, string>} */ (init.headers) };
  const response = await fetch(url, { cache: 'no-store', ...init, headers });
  if (response.ok && isWebPage(response))
    throw new Error("a proxy returned a web page instead of the member's response: reload to log in again");
  if (response.ok) return response;
  const error = (await response.json().catch(() => null))?.error ?? {};
  // A token can expire, and is invalidated when users change. In both cases the request had no effect.
  const isTokenVoid = error.code === 'unauthenticated' || error.code === 'auth_outdated';
  if (isTokenVoid && mayLogIn && (await logInAgain())) return call(url, init, false);
  throw new Refusal(error, response.status);
}

function isWebPage(/** @type {Response} */ { headers }) {
  return /^text\/html\b/i.test(headers.get('content-type') ?? '') && !headers.has('x-quorate-version');
}
