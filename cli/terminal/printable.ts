/**
 * Makes users' text safe to print. Control characters are always escaped, because a newline would look like another
 * key or user to a line-based reader. Invisible characters are escaped only for a terminal.
 */
import { isUtf8 } from 'node:buffer';
import type { Bytes } from '../../client/bytes.ts';

const CONTROL = /[\p{Cc}\p{Cs}\u2028\u2029]/gu;
/** Joiners and variation selectors are visible as part of an emoji. */
const INVISIBLE =
  /(?! |(?<=\p{Extended_Pictographic})\ufe0f|(?<=[\p{Extended_Pictographic}\p{Emoji_Modifier}]\ufe0f?)\u200d\p{Extended_Pictographic})[\p{Cc}\p{Cs}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;
/** On a terminal, such text could be mistaken for other text, or for the quoted form of other text. */
const AMBIGUOUS = /^ | $|^".*"$/;
/** In Latin-1: a possible UTF-8 sequence, or any other byte that is not ASCII. */
const NOT_ASCII = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;

/**
 * Returns a key, value or name as one field of a line: unchanged if possible, and otherwise as a quoted string. An
 * invalid byte is `\xff` on a terminal. In a pipe it is `\udcff`, so that the quoted string is valid JSON.
 */
export function printable(bytes: Bytes, isTerminal: boolean = process.stdout.isTTY === true): string {
  const text = losslessText(bytes);
  const isPlain = isTerminal ? text.search(INVISIBLE) < 0 && !AMBIGUOUS.test(text) : text.search(CONTROL) < 0;
  if (isPlain) return text;
  return `"${escapeHidden(text.replace(/["\\]/g, '\\$&'), isTerminal)}"`;
}

/** Escapes in place, for text that already contains users' text. The characters in `kept` stay. */
export function escapeHidden(text: string, isTerminal: boolean, kept = ''): string {
  return text.replace(isTerminal ? INVISIBLE : CONTROL, (character) => {
    if (kept.includes(character)) return character;
    if (character < ' ') return JSON.stringify(character).slice(1, -1);
    if (isTerminal && /[\udc80-\udcff]/u.test(character)) return `\\x${(character.charCodeAt(0) & 0xff).toString(16)}`;
    return unicodeEscapes(character);
  });
}

export function unicodeEscapes(text: string): string {
  return text.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Decodes UTF-8. Each invalid byte becomes an unpaired surrogate, as with Python's `surrogateescape`. */
function losslessText(bytes: Bytes): string {
  if (typeof bytes === 'string') return bytes;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isUtf8(buffer)) return buffer.toString();
  return buffer.toString('latin1').replace(NOT_ASCII, (match) => {
    const sequence = Buffer.from(match, 'latin1');
    return isUtf8(sequence) ? sequence.toString() : String.fromCharCode(...[...sequence].map((byte) => 0xdc00 + byte));
  });
}
