/** How far a cluster skips ahead after it may have lost writes, so that it reuses no revision. */

/**
 * The revision gap. It must exceed the number of acknowledged writes that a restore or recovery can lose, and covers
 * four months at 100,000 writes per second. Thousands of gaps fit below 2^53, the limit of exact integers.
 */
export const REVISION_GAP = 1_000_000_000_000;

/** The revision clock counts 100,000 revisions per second from 2020, which is faster than a cluster writes. */
const CLOCK_START_MS = 1_577_836_800_000;
const REVISIONS_PER_MS = 100;
/** It wraps after a century, so that a wrong date cannot use up the exact integers. */
const CLOCK_PERIOD_MS = 100 * 365 * 86_400_000;

/**
 * The first revision of a restored cluster. No cluster overtakes the revision clock by writing, so a restore starts
 * above all earlier ones, whichever snapshots they used. That needs no record of them, which a read-only destination or
 * a plain file could not keep.
 */
export function restoredRevision(snapshotRevision: number, restoredAtMs: number): number {
  const clock = ((restoredAtMs - CLOCK_START_MS) % CLOCK_PERIOD_MS) * REVISIONS_PER_MS;
  if (clock > Math.max(snapshotRevision, REVISION_GAP)) return clock;
  // A clock was wrong, or a recovery or failover has jumped ahead. Adding whole gaps keeps repeated restores apart.
  return clock + (Math.ceil((snapshotRevision - clock) / REVISION_GAP) + 1) * REVISION_GAP;
}

/**
 * The time to give a restore that replaces a cluster: `nowMs`, unless that cluster is ahead of the revision clock. The
 * restore then starts above `lastRevision`, whichever snapshot it uses.
 */
export function restoreTimeAfter(lastRevision: number, nowMs: number): number {
  return CLOCK_START_MS + restoredRevision(lastRevision, nowMs) / REVISIONS_PER_MS;
}
