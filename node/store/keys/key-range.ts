/** Operations on key ranges. */
import type { Keys } from './types.ts';

const ZERO = Buffer.alloc(1);

export function isOpenEnded(keys: Keys): boolean {
  return keys.rangeEnd !== null && keys.rangeEnd.length === 1 && keys.rangeEnd[0] === 0;
}

export function coversAllKeys(keys: Keys): boolean {
  return isOpenEnded(keys) && keys.key.length === 1 && keys.key[0] === 0;
}

/** Whether the range can contain no key, because its end is not after its start. */
export function isEmpty({ key, rangeEnd }: Keys): boolean {
  return rangeEnd !== null && !isOpenEnded({ key, rangeEnd }) && key.compare(rangeEnd) >= 0;
}

export function includes(keys: Keys, key: Buffer): boolean {
  if (keys.rangeEnd === null) return keys.key.equals(key);
  return keys.key.compare(key) <= 0 && (isOpenEnded(keys) || key.compare(keys.rangeEnd) < 0);
}

/** Whether the two ranges can have a key in common. */
export function overlap(one: Keys, other: Keys): boolean {
  return startsWithin(one, other) || startsWithin(other, one);
}

function startsWithin(one: Keys, other: Keys): boolean {
  return !isEmpty(one) && includes(other, one.key);
}

/** The part of a range that comes after `key`. */
export function rangeAfter(keys: Keys, key: Buffer): Keys {
  return { key: keyAfter(key), rangeEnd: keys.rangeEnd };
}

/** The immediate successor of `key`, where the next page of user keys or rows starts. */
export function keyAfter(key: Uint8Array): Buffer {
  return Buffer.concat([key, ZERO]);
}

/** The part of a range that comes before `key`. */
export function rangeBefore(keys: Keys, key: Buffer): Keys {
  return { key: keys.key, rangeEnd: key };
}

/** All keys that begin with a prefix. */
export function keysWithPrefix(prefix: Buffer): Keys {
  return prefix.length === 0 ? { key: ZERO, rangeEnd: ZERO } : { key: prefix, rangeEnd: endOfPrefix(prefix) };
}

/** The smallest key above all keys with the prefix, or the open end if the prefix consists only of 0xff bytes. */
function endOfPrefix(prefix: Buffer): Buffer {
  let last = prefix.length - 1;
  while (last >= 0 && prefix[last] === 0xff) last -= 1;
  if (last < 0) return ZERO;
  const end = Buffer.from(prefix.subarray(0, last + 1));
  end[last]! += 1;
  return end;
}

/** The prefix that matches exactly this range, or null if there is none. */
export function prefixOf(keys: Keys): Buffer | null {
  if (coversAllKeys(keys)) return Buffer.alloc(0);
  const { key, rangeEnd } = keys;
  if (rangeEnd === null || rangeEnd.length === 0 || rangeEnd.length > key.length || isOpenEnded(keys)) return null;
  const last = rangeEnd.length - 1;
  const isNext =
    key.subarray(0, last).equals(rangeEnd.subarray(0, last)) &&
    rangeEnd[last] === key[last]! + 1 &&
    key.subarray(rangeEnd.length).every((byte) => byte === 0xff);
  return isNext ? key : null;
}
