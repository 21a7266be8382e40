/**
 * Conditions `If-Match` and `If-None-Match` (RFC 9110, section 13) over ETags that are modification revisions. In those
 * of a write, `"0"`, which no key has, stands for a key that does not exist: the ETag of a refusal can be sent back as
 * it is.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { rangeOf } from '../store/reads/range-of.ts';
import type {
  Compare,
  DeleteRange,
  DeleteRangeResult,
  Keys,
  Put,
  PutResult,
  Txn,
  TxnOperation,
  TxnResult,
} from '../store/types.ts';
import { parseEntityTags } from './entity-tags.ts';
import { invalid } from './errors.ts';

/** A header's demand on the modification revision: to be one of these, or `Any` of a key that exists. */
type Revisions = 'Any' | readonly number[];

export type Preconditions = { readonly match: Revisions | null; readonly noneMatch: Revisions | null };

/** The most revisions in one condition: each is a comparison in the log. */
const MAX_REVISIONS = 128;

/** @returns null where the request sets no condition */
export function preconditions(headers: IncomingHttpHeaders): Preconditions | null {
  const match = headers['if-match'];
  const noneMatch = headers['if-none-match'];
  if (match === undefined && noneMatch === undefined) return null;
  return {
    match: match === undefined ? null : parseRevisions(match, 'If-Match'),
    noneMatch: noneMatch === undefined ? null : parseRevisions(noneMatch, 'If-None-Match'),
  };
}

/** One transaction that writes where the conditions hold, and otherwise reads the key: nothing can come between. */
export function conditionalWrite({ match, noneMatch }: Preconditions, write: Put | DeleteRange): Txn {
  const on: Keys = { key: write.key, rangeEnd: null };
  const look: TxnOperation = { ...rangeOf(on), keysOnly: true };
  const isAt = (number: number): Compare => ({ ...on, comparison: 'Equal', target: 'Mod', number });
  const isNotAt = (number: number): Compare => ({ ...on, comparison: 'NotEqual', target: 'Mod', number });
  const compares: Compare[] = [];
  let wanted: TxnOperation = write;
  if (match === 'Any') compares.push({ ...on, comparison: 'NotEqual', target: 'Create', number: 0 });
  else if (match?.length === 1) compares.push(isAt(match[0]!));
  // All compares of a transaction must hold, so "one of several revisions" is asked as the opposite: that it is none of
  // them.
  else if (match !== null) wanted = { kind: 'Txn', compares: match.map(isNotAt), success: [look], failure: [write] };
  if (noneMatch === 'Any') compares.push({ ...on, comparison: 'Equal', target: 'Create', number: 0 });
  else if (noneMatch !== null) compares.push(...noneMatch.map(isNotAt));
  return { kind: 'Txn', compares, success: [wanted], failure: [look] };
}

/**
 * The outcome of a conditional write: its result, or the key's revision where the conditions did not hold, 0 when
 * absent.
 */
export function outcomeOf(result: TxnResult): PutResult | DeleteRangeResult | number {
  const [first] = result.results;
  if (first === undefined) throw new Error('a transaction with one operation returned no result');
  if (first.kind === 'Txn') return outcomeOf(first);
  return first.kind === 'Range' ? (first.items[0]?.modRevision ?? 0) : first;
}

/** Judges the conditions of a read, for a key that was found. */
export function evaluateReadPreconditions(
  { match, noneMatch }: Preconditions,
  modRevision: number,
): 'Send' | 'Failed' | 'NotModified' {
  if (match !== null && !matches(match, modRevision)) return 'Failed';
  if (noneMatch !== null && matches(noneMatch, modRevision)) return 'NotModified';
  return 'Send';
}

function matches(revisions: Revisions, modRevision: number): boolean {
  return revisions === 'Any' || revisions.includes(modRevision);
}

/** The revisions in a header. Tags that are no revisions match nothing that we have, so they are left out. */
function parseRevisions(text: string, header: string): Revisions {
  const tags = parseEntityTags(text);
  if (tags === null) {
    throw invalid(`${header} is '${text}'; it must be * or revisions in double quotes, such as "123"`);
  }
  if (tags === 'Any') return tags;
  const revisions = new Set(tags.filter((tag) => /^\d{1,16}$/.test(tag)).map(Number));
  if (revisions.size > MAX_REVISIONS) throw invalid(`${header} can list at most ${MAX_REVISIONS} revisions`);
  return [...revisions].filter(Number.isSafeInteger);
}
