/**
 * `If-Match` and `If-None-Match` (RFC 9110, section 13), with modification revisions as ETags. For writes, the ETag
 * `"0"` means that the key does not exist. A client can therefore retry with the revision that a failed precondition
 * reports, even if that is 0.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { rangeOf } from '../../store/commands/index.ts';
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
} from '../../store/types.ts';
import { invalid } from '../server/errors.ts';
import { parseEntityTags } from './entity-tags.ts';

/** The modification revisions that a header matches. `Any` matches any existing key. */
type Revisions = 'Any' | readonly number[];

export type Preconditions = { readonly match: Revisions | null; readonly noneMatch: Revisions | null };

type Access = 'Read' | 'Write';

/** Maximum number of revisions per condition. Each becomes a compare in the log entry. */
const MAX_REVISIONS = 128;

/** @returns null if the request has no preconditions */
export function preconditions(headers: IncomingHttpHeaders, access: Access): Preconditions | null {
  const match = headers['if-match'];
  const noneMatch = headers['if-none-match'];
  if (match === undefined && noneMatch === undefined) return null;
  return {
    match: match === undefined ? null : parseRevisions(match, 'If-Match', access),
    noneMatch: noneMatch === undefined ? null : parseRevisions(noneMatch, 'If-None-Match', access),
  };
}

/** Builds a transaction that atomically writes if the conditions hold, and otherwise reads the key. */
export function conditionalWrite({ match, noneMatch }: Preconditions, write: Put | DeleteRange): Txn {
  const on: Keys = { key: write.key, rangeEnd: null };
  const readKey: TxnOperation = { ...rangeOf(on), keysOnly: true };
  const isAt = (number: number): Compare => ({ ...on, comparison: 'Equal', target: 'Mod', number });
  const isNotAt = (number: number): Compare => ({ ...on, comparison: 'NotEqual', target: 'Mod', number });
  const compares: Compare[] = [];
  let wanted: TxnOperation = write;
  if (match === 'Any') compares.push({ ...on, comparison: 'NotEqual', target: 'Create', number: 0 });
  else if (match?.length === 1) compares.push(isAt(match[0]!));
  // Compares are combined with AND, so express "one of these revisions" by testing for "none of them" and swapping the
  // branches.
  else if (match !== null) wanted = { kind: 'Txn', compares: match.map(isNotAt), success: [readKey], failure: [write] };
  if (noneMatch === 'Any') compares.push({ ...on, comparison: 'Equal', target: 'Create', number: 0 });
  else if (noneMatch !== null) compares.push(...noneMatch.map(isNotAt));
  return { kind: 'Txn', compares, success: [wanted], failure: [readKey] };
}

/**
 * Returns the result of a conditional write. If the conditions failed, returns the key's revision instead, or 0 if the
 * key does not exist.
 */
export function outcomeOf(result: TxnResult): PutResult | DeleteRangeResult | number {
  const [first] = result.results;
  if (first === undefined) throw new Error('a transaction with one operation returned no result');
  if (first.kind === 'Increment') throw new Error('a conditional write returned the result of an increment');
  if (first.kind === 'Txn') return outcomeOf(first);
  return first.kind === 'Range' ? (first.items[0]?.modRevision ?? 0) : first;
}

/** Evaluates the preconditions of a read against an existing key. */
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

/** Parses the revisions in a header. Tags that are not revisions can never match, and are dropped. */
function parseRevisions(text: string, header: string, access: Access): Revisions {
  const tags = parseEntityTags(text);
  // An empty tag matches nothing, so a write with `If-None-Match` would have no condition.
  if (tags === null || (access === 'Write' && tags !== 'Any' && tags.every((tag) => tag === ''))) {
    throw invalid(`${header} is '${text}'; it must be * or revisions in double quotes, such as "123"`);
  }
  if (tags === 'Any') return tags;
  if (access === 'Write' && tags.includes('*'))
    throw invalid(`${header} is '${text}', which matches no revision; send * without quotes: ${header}: *`);
  const revisions = new Set(tags.filter((tag) => /^\d{1,16}$/.test(tag)).map(Number));
  if (revisions.size > MAX_REVISIONS) throw invalid(`${header} can list at most ${MAX_REVISIONS} revisions`);
  return [...revisions].filter(Number.isSafeInteger);
}
