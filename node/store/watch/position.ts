/**
 * Compares positions in history. A watch can be in the middle of a revision, because a large revision takes several
 * batches.
 */
import type { Position, StoredEvent } from '../engine/layout/row-values.ts';

export function startOf(revision: number): Position {
  return { revision, sub: 0 };
}

export function positionOf({ item, sub }: StoredEvent): Position {
  return { revision: item.modRevision, sub };
}

export function isBefore(one: Position, other: Position): boolean {
  return one.revision < other.revision || (one.revision === other.revision && one.sub < other.sub);
}
