/**
 * Checks the indexes in the core's output before the Raft loop acts on it, so that a bug stops the member instead of
 * reaching its disk or its peers.
 */
import { invariant } from '../../raft/invariant.ts';
import type { Output } from '../../raft/types.ts';

/** @param before the index of the last committed entry or snapshot in earlier outputs */
export function deliveredIndexAfter(
  before: number,
  { append, committed }: Pick<Output, 'append' | 'committed'>,
): number {
  const base = append?.snapshot?.index ?? before;
  invariant(base >= before, () => `snapshot ${base} is older than committed entry ${before}`);
  const written = append?.entries[0]?.index ?? base + 1;
  invariant(written > base, () => `entry ${written} overwrites the log, which is committed through ${base}`);
  const first = committed[0]?.index ?? base + 1;
  invariant(first === base + 1, () => `entry ${first} is committed directly after entry ${base}`);
  return committed.at(-1)?.index ?? base;
}
