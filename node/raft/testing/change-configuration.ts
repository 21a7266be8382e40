/** Computes configuration changes as a state machine would, for tests of the core (thesis chapter 4). */
import { assertValidConfiguration } from '../configuration.ts';
import { invariant } from '../invariant.ts';
import type { Configuration, MemberId } from '../types.ts';

export type Target = { readonly voters: readonly MemberId[]; readonly learners: readonly MemberId[] };

/**
 * The next configuration on the way to `target`. Changing at most one voter is safe in one step, because any two
 * majorities overlap (section 4.1). Larger changes go through a joint configuration (section 4.3).
 *
 * A demoted voter becomes a learner only after the joint configuration is left, because it votes in the outgoing set
 * until then.
 */
export function enterConfiguration(current: Configuration, target: Target): Configuration {
  invariant(current.leaving === null, 'a joint configuration must be left before the next change');
  const voters = sorted(target.voters);
  const isSimple = countDifferent(current.voters, voters) <= 1;
  const leaving = isSimple ? null : current.voters;
  const learners = sorted(target.learners).filter((id) => leaving === null || !leaving.includes(id));
  const next = { voters, leaving, learners };
  assertValidConfiguration(next);
  return next;
}

/** Drops the outgoing voter set, which is the effect of an empty Configuration entry. */
export function leaveJoint(joint: Configuration): Configuration {
  invariant(joint.leaving !== null, 'only a joint configuration can be left');
  return { voters: joint.voters, leaving: null, learners: joint.learners };
}

function countDifferent(before: readonly MemberId[], after: readonly MemberId[]): number {
  const added = after.filter((id) => !before.includes(id)).length;
  const removed = before.filter((id) => !after.includes(id)).length;
  return added + removed;
}

function sorted(ids: readonly MemberId[]): readonly MemberId[] {
  return [...ids].sort((a, b) => a - b);
}
