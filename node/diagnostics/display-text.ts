/** Turns keys and names into bounded text that is safe to print in a terminal or a log. */
import { isUtf8 } from 'node:buffer';
import type { ApiShownRange } from '../../client/api/load.ts';
import type { Keys } from '../store/types.ts';

export const MAX_SHOWN_BYTES = 128;

/** In Latin-1: a possible UTF-8 sequence, or any other byte except printable ASCII. */
const NOT_PLAIN = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]|\\/g;
/** Includes the format characters, which can reorder the surrounding text. */
const NEEDS_ESCAPE = /[\p{C}\p{Zl}\p{Zp}\\]/u;

/** Shows invisible characters, backslashes and invalid UTF-8 as `\xNN`, and truncates long input. */
export function displayText(bytes: Buffer): string {
  const text = bytes.toString('latin1', 0, MAX_SHOWN_BYTES).replace(NOT_PLAIN, (match) => {
    const sequence = Buffer.from(match, 'latin1');
    const character = sequence.toString();
    if (isUtf8(sequence) && !NEEDS_ESCAPE.test(character)) return character;
    return sequence.toString('hex').replace(/../g, '\\x$&');
  });
  return bytes.length > MAX_SHOWN_BYTES ? `${text}…` : text;
}

export function displayUser(name: string | null): string | null {
  return name === null ? null : displayText(Buffer.from(name.slice(0, MAX_SHOWN_BYTES + 1)));
}

export function displayRange(range: Keys | null): ApiShownRange {
  return { key: range && displayText(range.key), range_end: range?.rangeEnd ? displayText(range.rangeEnd) : null };
}
