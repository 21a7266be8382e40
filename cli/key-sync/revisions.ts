/** Lists of revisions, such as `412,420-431`. Pure. */
import { InvalidArgumentError } from 'commander';

/** Both ends are inclusive. */
export type RevisionRange = { readonly first: number; readonly last: number };

/** Ascending, with a gap between any two ranges. */
export type Revisions = readonly RevisionRange[];

export function parseRevisions(text: string): Revisions {
  const revisions: RevisionRange[] = [];
  const ranges = text.split(',').map(parseRange);
  for (const range of ranges.sort((a, b) => a.first - b.first)) appendRange(revisions, range);
  return revisions;
}

function parseRange(text: string): RevisionRange {
  const [, first, last = first] = /^([1-9]\d{0,14})(?:-([1-9]\d{0,14}))?$/.exec(text) ?? [];
  if (first === undefined || Number(first) > Number(last))
    throw new InvalidArgumentError('It must be a revision, a range such as 412-420, or a list such as 412,420-431.');
  return { first: Number(first), last: Number(last) };
}

/** @param range must not start before the last range of the list */
export function appendRange(revisions: RevisionRange[], range: RevisionRange): void {
  const previous = revisions.at(-1);
  if (previous === undefined || range.first > previous.last + 1) revisions.push(range);
  else revisions[revisions.length - 1] = { first: previous.first, last: Math.max(previous.last, range.last) };
}

/** The revisions between the ranges, and those after the last range up to `end`. */
export function gapsOf(revisions: Revisions, end: number): Revisions {
  return revisions
    .map(({ last }, index) => ({ first: last + 1, last: (revisions[index + 1]?.first ?? end + 1) - 1 }))
    .filter(({ first, last }) => first <= last);
}

export function formatRevisions(revisions: Revisions): string {
  return revisions.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(',');
}
