import { isUtf8 } from 'node:buffer';

const ONES = 0x01010101;
const HIGH_BITS = 0x80808080;
const FIRST_PRINTABLE = 0x20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/** Whether a JSON string has exactly these bytes between its quotes: they are UTF-8, and none needs an escape. */
export function isVerbatimText(bytes: Buffer): boolean {
  if (bytes.length < 4) return false;
  const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const last = bytes.length - 4;
  for (let at = 0; at < last; at += 4) if (needsEscape(words.getInt32(at, true))) return false;
  return !needsEscape(words.getInt32(last, true)) && isUtf8(bytes);
}

/** Tests four bytes at once. A byte equals another if their exclusive or is below 1. */
function needsEscape(word: number): boolean {
  const found = below(word, FIRST_PRINTABLE) | below(word ^ (QUOTE * ONES), 1) | below(word ^ (BACKSLASH * ONES), 1);
  return (found & HIGH_BITS) !== 0;
}

/** The result has a byte with its high bit set if, and only if, a byte of `word` is below `limit`. */
function below(word: number, limit: number): number {
  return (word - limit * ONES) & ~word;
}
