/** Formats keys for display and computes successor keys for pagination. */
import { fromBase64, toBase64 } from './bytes-text.js';
import { exactName } from './visible-text.js';

/** @typedef {{ key?: string, key_base64?: string }} KeyName */

const encoder = new TextEncoder();

/** @param {string} folder a prefix of the key to omit, unless it is the whole key */
export function keyText(/** @type {KeyName} */ { key, key_base64 }, folder = '') {
  if (key !== undefined) return exactName(key.slice(folder.length) || key);
  return exactName(fromBase64(key_base64 ?? '').subarray(encoder.encode(folder).length));
}

/** The smallest key greater than the given key, as base64. */
export function startAfterKey(/** @type {KeyName} */ { key, key_base64 }) {
  const bytes = key === undefined ? fromBase64(key_base64 ?? '') : encoder.encode(key);
  return toBase64(Uint8Array.of(...bytes, 0));
}

/** The smallest key greater than all keys in a directory, as base64. */
export function startAfterFolder(/** @type {string} */ folder) {
  // The digit 0 is the character after the slash.
  return toBase64(encoder.encode(`${folder.slice(0, -1)}0`));
}
