/** A key range as latin1 strings, which sort in byte order and can be used as map keys. */
import { isOpenEnded } from './key-range.ts';
import type { Keys } from './types.ts';

export type TextSpan = {
  readonly from: string;
  /** The exclusive end, or null for an unbounded range. */
  readonly to: string | null;
};

export const ALL_KEYS: TextSpan = { from: '', to: null };

export function textSpan(keys: Keys): TextSpan {
  const from = keys.key.toString('latin1');
  return { from, to: isOpenEnded(keys) ? null : (keys.rangeEnd?.toString('latin1') ?? `${from}\0`) };
}

export function isInSpan({ from, to }: TextSpan, keyText: string): boolean {
  return from <= keyText && (to === null || keyText < to);
}

/** The inverse of `textSpan`. */
export function keysOf({ from, to }: TextSpan): Keys {
  // The smallest key is a zero byte. No range may end there, because that end means unbounded.
  const end = to === '\0' ? '' : (to ?? '\0');
  return { key: Buffer.from(from || '\0', 'latin1'), rangeEnd: Buffer.from(end, 'latin1') };
}
