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

/** @param describe called only on failure, so that a check on a hot path builds no string */
export function assert(condition: boolean, describe: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantBroken(typeof describe === 'string' ? describe : describe());
}
