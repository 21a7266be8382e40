/**
 * The position of the next page of a range, opaque to clients. It pins the revision of the first page, so that all
 * pages form a consistent snapshot, and holds everything that the next request needs.
 */
import type { PlainRange } from '../../store/commands/index.ts';
import type { Keys } from '../../store/types.ts';
import { invalid } from '../server/errors.ts';
import { isOpenEnd } from './requested-keys.ts';

export type Cursor = {
  readonly revision: number;
  /** The number of items in the previous pages. */
  readonly delivered: number;
  readonly keys: Keys;
};

/**
 * A range that can be paginated: sorted by key and without revision filters. A cursor stores neither a sort order nor
 * filters, so later pages would ignore them. A filter would also break the total count, which is `delivered` plus the
 * remaining keys. To support a filter, store the filter and the first page's count in `Cursor`.
 */
export type PagedRange = PlainRange;

export function encodeCursor({ revision, delivered, keys }: Cursor): string {
  const fields = [1, revision, delivered, keys.key.toString('base64'), keys.rangeEnd?.toString('base64') ?? null];
  return Buffer.from(JSON.stringify(fields)).toString('base64url');
}

export function decodeCursor(text: string): Cursor {
  const fields = parse(text);
  if (!Array.isArray(fields) || fields.length !== 5 || fields[0] !== 1) throw notOurs();
  const [, revision, delivered, key, rangeEnd] = fields as unknown[];
  if (!isCount(revision) || revision === 0 || !isCount(delivered)) throw notOurs();
  if (typeof key !== 'string' || key === '' || typeof rangeEnd !== 'string' || rangeEnd === '') throw notOurs();
  return { revision, delivered, keys: { key: Buffer.from(key, 'base64'), rangeEnd: Buffer.from(rangeEnd, 'base64') } };
}

/** Rejects a request whose range differs from the range that produced its cursor. */
export function assertWithin({ keys }: Cursor, range: Keys): void {
  const isSameEnd = range.rangeEnd !== null && keys.rangeEnd!.equals(range.rangeEnd);
  const isPastStart = Buffer.compare(keys.key, range.key) >= 0;
  const isBeforeEnd = isOpenEnd(keys.rangeEnd) || Buffer.compare(keys.key, keys.rangeEnd!) <= 0;
  if (!isSameEnd || !isPastStart || !isBeforeEnd)
    throw invalid("the 'cursor' belongs to a different range than the one requested");
}

function parse(text: string): unknown {
  try {
    return JSON.parse(Buffer.from(text, 'base64url').toString('utf8'));
  } catch {
    return null;
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function notOurs(): Error {
  return invalid("'cursor' is invalid; use the cursor from the previous page of the range");
}
