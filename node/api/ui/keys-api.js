/** The calls for keys. A key that a path cannot carry goes into the query, as base64. */
import { logInAgain, userHeaders } from './user.js';

/** @typedef {import('../../../client/types.ts').ApiKeyValue} KeyValue */
/** @typedef {import('./key-text.js').KeyName} KeyName */
/** @typedef {{ bytes: Uint8Array<ArrayBuffer>, revision: number, version: number, lease: string | null }} Value */

/** @returns {Promise<import('../../../client/types.ts').ApiRangeAnswer>} */
export async function readRange(/** @type {Record<string, string>} */ query, /** @type {AbortSignal} */ signal) {
  return (await call(`v1/kv?${given(query)}`, { signal })).json();
}

/**
 * Adds the values to keys that were read without. Where they are too large together, the keys stay without.
 * @returns {Promise<KeyValue[]>}
 */
export async function readValues(/** @type {KeyValue[]} */ items, /** @type {AbortSignal} */ signal) {
  if (items.length === 0) return items;
  const gets = items.map(({ key, key_base64 }) => ({ get: key === undefined ? { key_base64 } : { key } }));
  try {
    const response = await call('v1/txn', { method: 'POST', body: JSON.stringify({ then: gets }), signal });
    /** @type {import('../../../client/types.ts').ApiTxnAnswer} */
    const { results } = await response.json();
    return results.flatMap((result) => ('get' in result ? result.get.items : []));
  } catch (error) {
    if (error instanceof Refusal && error.code === 'too_large') return items;
    throw error;
  }
}

/**
 * Resolves when something within a range has changed after a revision, or when nobody can tell any more. The watch ends
 * with its first event: a busy range costs no more than a quiet one.
 */
export async function waitForChange(
  /** @type {Record<string, string>} */ range,
  /** @type {number} */ revision,
  /** @type {AbortSignal} */ signal,
) {
  const query = given({ prefix: '', ...range, start_revision: String(revision + 1) }, ['prefix']);
  const ended = new AbortController();
  const response = await call(`v1/watch?${query}`, { signal: AbortSignal.any([signal, ended.signal]) });
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  try {
    let text = '';
    for (let part = await reader?.read(); part !== undefined && !part.done; part = await reader?.read()) {
      text = text.slice(-20) + part.value;
      if (/^event: events/m.test(text)) return;
    }
  } finally {
    ended.abort();
  }
}

/**
 * @param {number | null} revision the one at which it is read; null for the newest
 * @returns {Promise<Value | null>} null for a key that does not exist
 */
export async function readKey(/** @type {KeyName} */ item, revision = null) {
  try {
    const response = await call(urlOf(item, revision === null ? {} : { revision: String(revision) }), {});
    return {
      bytes: new Uint8Array(await response.arrayBuffer()),
      revision: Number(response.headers.get('etag')?.replaceAll('"', '')),
      version: Number(response.headers.get('x-quorate-version')),
      lease: response.headers.get('x-quorate-lease'),
    };
  } catch (error) {
    if (error instanceof Refusal && error.code === 'key_not_found') return null;
    throw error;
  }
}

/**
 * Some of what was done to a key, newest first: on from the cursor of the answer before.
 * @returns {Promise<import('../../../client/types.ts').ApiHistory>}
 */
export async function readHistory(
  /** @type {KeyName} */ { key, key_base64 },
  /** @type {number} */ limit,
  /** @type {string | undefined} */ cursor,
) {
  const query = { key: key ?? '', key_base64: key_base64 ?? '', limit: String(limit), cursor: cursor ?? '' };
  return (await call(`v1/history?${given(query)}`, {})).json();
}

/** @param {number | null} revision the one that is overwritten; null for a key that must not exist yet */
export async function writeKey(
  /** @type {KeyName} */ item,
  /** @type {string | Uint8Array<ArrayBuffer>} */ value,
  revision,
  /** @type {string | null} */ lease,
) {
  const headers = revision === null ? { 'if-none-match': '*' } : { 'if-match': `"${revision}"` };
  await call(urlOf(item, lease === null ? {} : { lease }), { method: 'PUT', headers, body: value });
}

export async function deleteKey(/** @type {KeyName} */ item, /** @type {number} */ revision) {
  await call(urlOf(item), { method: 'DELETE', headers: { 'if-match': `"${revision}"` } });
}

function urlOf(/** @type {KeyName} */ { key, key_base64 }, /** @type {Record<string, string>} */ more = {}) {
  // The key is not put into the path: URLs fold dots away there, and some proxies slashes.
  const name = key === undefined ? { key_base64: key_base64 ?? '' } : { key };
  return `v1/kv?${new URLSearchParams({ ...name, ...more })}`;
}

/** The parameters that say something. */
function given(/** @type {Record<string, string>} */ query, /** @type {string[]} */ always = []) {
  return new URLSearchParams(Object.entries(query).filter(([name, value]) => value !== '' || always.includes(name)));
}

/** A call that the member has refused, with the code that says why. */
export class Refusal extends Error {
  code;
  /** With `compacted`: how far history is forgotten. */
  compactedRevision;

  constructor(/** @type {Partial<import('../../../client/types.ts').ApiErrorBody['error']>} */ error, status = 0) {
    super(error.message ?? `the member returned HTTP ${status}`);
    this.code = error.code;
    this.compactedRevision = error.compacted_revision ?? 0;
  }
}

/** @returns {Promise<Response>} */
export async function call(/** @type {string} */ url, /** @type {RequestInit} */ init, mayLogIn = true) {
  const headers = { .../** @type {Record<string, string>} */ (init.headers), ...userHeaders() };
  const response = await fetch(url, { cache: 'no-store', ...init, headers });
  if (response.ok) return response;
  const error = (await response.json().catch(() => null))?.error ?? {};
  // A token may end by time, and is void once users were changed. In either case nothing was done.
  const isTokenVoid = error.code === 'unauthenticated' || error.code === 'auth_outdated';
  if (isTokenVoid && mayLogIn && (await logInAgain())) return call(url, init, false);
  throw new Refusal(error, response.status);
}
