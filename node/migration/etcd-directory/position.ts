import type { LogPosition } from '../../data-directory/types.ts';

/** Positive if the log that ends at `a` is more up to date (Raft thesis, section 3.6.1). */
export function comparePositions(a: LogPosition, b: LogPosition): number {
  return a.term - b.term || a.index - b.index;
}
