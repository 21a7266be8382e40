/** Previews values. */
import { decode, exactText, markOuterWhitespace, outerWhitespace } from './visible-text.js';

const longestWhitespace = 8;

/** Returns a truncated preview of a text or base64 value from a JSON response. */
export function preview(/** @type {string | undefined} */ text, /** @type {string | undefined} */ base64) {
  const length = 200;
  // Four base64 characters encode three bytes. Decode more than is shown, to detect truncation.
  return previewOf(text ?? Uint8Array.fromBase64((base64 ?? '').slice(0, 4 * length)), length);
}

/** Like `excerptOf`, with the outer whitespace marked. */
export function previewOf(/** @type {string | Uint8Array} */ value, /** @type {number} */ length) {
  return markOuterWhitespace(excerptOf(value, length));
}

/** Hints for an input field. It cannot mark its outer whitespace, because the marks would become input. */
export function describeWhitespace(/** @type {string} */ field, /** @type {string} */ text) {
  const { leading, trailing } = outerWhitespace(text);
  return Object.entries({ starts: leading, ends: trailing })
    .filter(([, whitespace]) => whitespace !== '')
    .map(([verb, whitespace]) => `The ${field} ${verb} with whitespace (${previewOf(whitespace, longestWhitespace)}).`);
}

/** The first `length` characters of a value, or its first bytes if it is not text. */
export function excerptOf(/** @type {string | Uint8Array} */ value, /** @type {number} */ length) {
  const whole = typeof value === 'string' ? value : (decode(value) ?? value);
  const splitsCharacter = typeof whole === 'string' && (whole.codePointAt(length - 1) ?? 0) > 0xffff;
  const end = splitsCharacter ? length + 1 : length;
  return `${exactText(whole.slice(0, end))}${whole.length > end ? '…' : ''}`;
}
