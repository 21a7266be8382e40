/** Converts a request's key, prefix or range to the store's half-open range. */
import { keysWithPrefix } from '../../store/keys/index.ts';
import type { Keys } from '../../store/types.ts';
import { invalid } from '../server/errors.ts';
import type { Query } from '../server/query.ts';

const zeroByte = Buffer.from([0]);

/** The range of all keys. The empty key is not valid. */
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
 * Parses the keys of a query: either `key`, or any combination of `prefix`, `from` (inclusive) and `to` (exclusive).
 *
 * @returns null if none of these is given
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
  // A zero byte sorts first, but as an end it means that there is none.
  if (to !== null && !isOpenEnd(to) && (isOpenEnd(end) || Buffer.compare(to, end!) < 0)) {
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
