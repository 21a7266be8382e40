/**
 * Thrown when an invariant is violated. It terminates the process, because continuing could acknowledge lost writes.
 * The core never catches it and never repairs the offending value.
 */

export class InvariantBroken extends Error {
  constructor(message: string) {
    super(`raft invariant broken: ${message}`);
    this.name = 'InvariantBroken';
  }
}

/** This member's disk has lost entries that the member had acknowledged. */
export class EntriesLost extends InvariantBroken {}

/** A quorum has lost entries that this member has committed, so this member may hold their only copy. */
export class HistoryDiverged extends InvariantBroken {}

/** @param describe the error message, or a function that builds it only on failure, for checks on a hot path */
export function invariant(condition: boolean, describe: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantBroken(typeof describe === 'string' ? describe : describe());
}
