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

/** This member's log contradicts the leader's, because a disk has lost acknowledged entries. */
export class EntriesLost extends InvariantBroken {}

/** @param describe the error message, or a function that builds it only on failure, for checks on a hot path */
export function assert(condition: boolean, describe: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantBroken(typeof describe === 'string' ? describe : describe());
}
