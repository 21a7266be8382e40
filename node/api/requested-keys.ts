/** Turns the keys that a request names (a key, a prefix, a range) into the store's half-open ranges. */
import { keysWithPrefix } from '../store/key-range.ts';
import type { Keys } from '../store/types.ts';
import { invalid } from './errors.ts';
import type { Query } from './query.ts';

const zeroByte = Buffer.from([0]);

/** All keys there can be: the empty key does not exist. */
export const allKeys: Keys = { key: zeroByte, rangeEnd: zeroByte };

export function oneKey(key: Buffer): Keys {
  if (key.length === 0) throw invalid('the key is empty; a key must have at least one byte');
  return { key, rangeEnd: null };
}

export const keysParameters: readonly string[] = ['key', 'prefix', 'from', 'to'].flatMap((name) => [
  name,
  `${name}_base64`,
]);

/**
 * The keys of a query: `key` for one; `prefix`, `from` (included) and `to` (not included) in any combination for many.
 *
 * @returns null where none of them is given
 */
export function keysOfQuery(query: Query): Keys | null {
  const key = query.bytes('key');
  const prefix = query.bytes('prefix');
  const from = query.bytes('from');
  const to = query.bytes('to');
  if (key !== null) {
    if (prefix !== null || from !== null || to !== null)
      throw invalid("'key' cannot be combined with 'prefix', 'from' or 'to'");
    return oneKey(key);
  }
  if (prefix === null && from === null && to === null) return null;
  let { key: start, rangeEnd: end } = prefix === null ? allKeys : keysWithPrefix(prefix);
  if (from !== null && Buffer.compare(from, start) > 0) start = from;
  if (to !== null && (isOpenEnd(end) || Buffer.compare(to, end!) < 0)) {
    if (to.length === 0) throw invalid("'to' is empty; omit it for a range without an end");
    end = to;
  }
  if (!isOpenEnd(end) && Buffer.compare(start, end!) >= 0)
    throw invalid("the range is empty: 'from' must sort before 'to'");
  return { key: start, rangeEnd: end };
}

/** Whether a range end means "to the last key". */
export function isOpenEnd(rangeEnd: Buffer | null): boolean {
  return rangeEnd !== null && rangeEnd.length === 1 && rangeEnd[0] === 0;
}
