/** Evaluates one comparison of a transaction against one key. */

import type { Compare } from '../commands/types.ts';
import type { Version } from '../engine/layout/row-values.ts';

/** @param version null for an absent key, whose numeric fields compare as 0 and whose value fails every comparison */
export function satisfies(compare: Compare, version: Version | null): boolean {
  const order = orderOf(compare, version);
  if (order === null) return false;
  switch (compare.comparison) {
    case 'Equal':
      return order === 0;
    case 'NotEqual':
      return order !== 0;
    case 'Greater':
      return order > 0;
    case 'Less':
      return order < 0;
  }
}

/** Whether every key that exists at this revision must satisfy the comparison, so that no range has to be scanned. */
export function holdsForAnyKey(compare: Compare, revision: number): boolean {
  if (compare.target === 'Value' || compare.target === 'Lease' || compare.comparison === 'Equal') return false;
  if (compare.number === 0) return compare.comparison !== 'Less';
  return compare.target !== 'Version' && compare.number > revision && compare.comparison !== 'Greater';
}

/** Whether the comparison asks for an empty range, so that any key fails it. */
export function failsForAnyKey(compare: Compare): boolean {
  return (
    compare.target !== 'Value' && compare.target !== 'Lease' && compare.comparison === 'Equal' && compare.number === 0
  );
}

/** Negative, zero or positive if the key's field is less than, equal to or greater than the operand. */
function orderOf(compare: Compare, version: Version | null): number | null {
  switch (compare.target) {
    case 'Value':
      return version === null ? null : version.value!.compare(compare.value);
    case 'Create':
      return (version?.createRevision ?? 0) - compare.number;
    case 'Mod':
      return (version?.modRevision ?? 0) - compare.number;
    case 'Version':
      return (version?.version ?? 0) - compare.number;
    case 'Lease': {
      const lease = version?.lease ?? 0n;
      if (lease === compare.lease) return 0;
      return lease < compare.lease ? -1 : 1;
    }
  }
}
