/** Formats keys for display and computes successor keys for pagination. */
import { exactName } from './visible-text.js';

/** @typedef {{ key?: string, key_base64?: string }} KeyName */

const encoder = new TextEncoder();

/** @param {string} folder a prefix of the key to omit, unless it is the whole key */
export function keyText(/** @type {KeyName} */ { key, key_base64 }, folder = '') {
  if (key !== undefined) return exactName(key.slice(folder.length) || key);
  return exactName(Uint8Array.fromBase64(key_base64 ?? '').subarray(encoder.encode(folder).length));
}

/**
 * Only the field that names the key, because the API rejects unknown fields.
 * @returns {{ key: string } | { key_base64: string }}
 */
export function nameOf(/** @type {KeyName} */ { key, key_base64 = '' }) {
  return key === undefined ? { key_base64 } : { key };
}

export function keyBytes(/** @type {KeyName} */ { key, key_base64 }) {
  return key === undefined ? Uint8Array.fromBase64(key_base64 ?? '') : encoder.encode(key);
}

/** The smallest key greater than the given key, as base64. */
export function startAfterKey(/** @type {KeyName} */ name) {
  return Uint8Array.of(...keyBytes(name), 0).toBase64();
}

/** The smallest key greater than all keys in a directory, as base64. */
export function startAfterFolder(/** @type {string} */ folder) {
  // The digit 0 is the character after the slash.
  return encoder.encode(`${folder.slice(0, -1)}0`).toBase64();
}
