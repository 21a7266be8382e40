/** Formats keys and values for display, including binary ones. */

/** @returns {Uint8Array<ArrayBuffer>} */
export function fromBase64(/** @type {string} */ base64) {
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

export function toBase64(/** @type {Uint8Array} */ bytes) {
  let binary = '';
  for (const byte of bytes) binary += String.fromCharCode(byte);
  return btoa(binary);
}

/**
 * Decodes bytes as text. If they are binary, escapes unprintable bytes as `\xff`.
 * @returns {{ text: string, isText: boolean }} `isText`: whether the bytes survive a round trip through a text area
 */
export function readBytes(/** @type {Uint8Array} */ bytes) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    // A text area normalizes line endings to \n and drops characters that it cannot display.
    if (!/[\r\0]/.test(text)) return { text, isText: true };
  } catch {
    // Not valid UTF-8.
  }
  return { text: escaped(bytes), isText: false };
}

const mostEscapedBytes = 4096;

function escaped(/** @type {Uint8Array} */ bytes) {
  let text = '';
  for (const byte of bytes.subarray(0, mostEscapedBytes)) {
    const isPrintable = byte >= 0x20 && byte < 0x7f && byte !== 0x5c;
    text += isPrintable ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`;
  }
  return bytes.length > mostEscapedBytes ? `${text}…` : text;
}

/** Returns a truncated preview of a text or base64 value from a JSON response. */
export function preview(
  /** @type {string | undefined} */ text,
  /** @type {string | undefined} */ base64,
  length = 200,
) {
  // Four base64 characters encode three bytes. Decode more than is shown, to detect truncation.
  const bytes =
    text === undefined
      ? fromBase64((base64 ?? '').slice(0, 4 * length))
      : new TextEncoder().encode(text.slice(0, length + 1).toWellFormed());
  const shown = readBytes(bytes).text;
  return shown.length > length ? `${shown.slice(0, length)}…` : shown;
}
