/**
 * Pure functions that decide which member of a stopped etcd cluster imports its data, and when each member fences etcd.
 * This is a Raft election among logs that no longer grow. See docs/internals/etcd-import.md for the safety argument.
 */

import type { LogPosition } from '../../data-directory/types.ts';
import { comparePositions } from '../etcd-directory/position.ts';

/** A candidate votes for itself to begin an attempt, and withdraws that vote to end it. `attempt` is never reused. */
export type Vote = { readonly incarnation: string; readonly attempt: string };

/** How far a process has converted etcd's data. A restart resets it. */
export const CONVERSIONS = ['None', 'Running', 'Done'] as const;

/** A member that has etcd's data, and no Quorate cluster yet. */
export type Participant = {
  readonly etcdId: string;
  readonly incarnation: string;
  /** The last entry of etcd's log. */
  readonly position: LogPosition;
  /** etcd's voters in every configuration from the commit index to the last entry. */
  readonly voterSets: readonly (readonly string[])[];
  readonly conversion: (typeof CONVERSIONS)[number];
  /** Durable. It counts only together with the fence. */
  readonly vote: Vote | null;
  readonly isFenced: boolean;
};

/** Effects run in order, and the process may crash between any two. */
export type Effect =
  | { readonly kind: 'Convert' }
  | { readonly kind: 'SaveVote'; readonly vote: Vote | null }
  | { readonly kind: 'Fence' }
  | { readonly kind: 'Unfence' }
  /** Atomically makes the converted data the initial state of a new cluster. */
  | { readonly kind: 'Commit' };

export type Step =
  | { readonly kind: 'Act'; readonly effects: readonly Effect[] }
  | { readonly kind: 'Wait'; readonly reason: 'Majority' | 'Votes' | 'VotedCandidate' }
  | { readonly kind: 'Wait'; readonly reason: 'Candidate'; readonly etcdId: string };

const RELEASE = act({ kind: 'Unfence' }, { kind: 'SaveVote', vote: null });

/**
 * @param peers the other participants that responded after the previous step ended. An older response could make a live
 * attempt look withdrawn.
 * @param freshAttempt a value that no earlier attempt has used
 */
export function nextStep(self: Participant, peers: readonly Participant[], freshAttempt: string): Step {
  const { vote } = self;
  // etcd may have run since this vote was saved.
  if (vote !== null && !self.isFenced) return RELEASE;
  if (vote !== null && vote.incarnation !== self.incarnation) {
    // Only the candidate can say that its attempt has ended. A silent candidate may have committed.
    const candidate = peers.find(({ incarnation }) => incarnation === vote.incarnation);
    const hasEnded = candidate !== undefined && candidate.vote?.attempt !== vote.attempt;
    return hasEnded ? RELEASE : { kind: 'Wait', reason: 'VotedCandidate' };
  }
  const present = [self, ...peers];
  const candidate = bestCandidate(present);
  if (vote !== null) {
    if (self.conversion !== 'Done') return RELEASE;
    const voters = present.filter((member) => member.isFenced && member.vote?.attempt === vote.attempt);
    if (isElectedBy(self, voters)) return act({ kind: 'Commit' });
    return candidate === self ? { kind: 'Wait', reason: 'Votes' } : RELEASE;
  }
  if (candidate === undefined) return { kind: 'Wait', reason: 'Majority' };
  if (candidate === self) {
    // Convert before anyone fences, so that a failed conversion leaves etcd usable.
    if (self.conversion !== 'Done') return act({ kind: 'Convert' });
    return castVote({ incarnation: self.incarnation, attempt: freshAttempt });
  }
  if (candidate.conversion === 'Done' && candidate.vote?.incarnation === candidate.incarnation) {
    return castVote(candidate.vote);
  }
  return { kind: 'Wait', reason: 'Candidate', etcdId: candidate.etcdId };
}

/** Any electable member has all acknowledged writes, so a conversion in progress outranks a longer log. */
function bestCandidate(present: readonly Participant[]): Participant | undefined {
  const available = present.filter(
    ({ vote }) => vote === null || present.some(({ incarnation }) => incarnation === vote.incarnation),
  );
  return available
    .filter((member) => isElectedBy(member, available))
    .sort(
      (a, b) =>
        CONVERSIONS.indexOf(b.conversion) - CONVERSIONS.indexOf(a.conversion) ||
        comparePositions(b.position, a.position) ||
        (a.etcdId < b.etcdId ? -1 : 1),
    )[0];
}

function isElectedBy({ etcdId, position, voterSets }: Participant, voters: readonly Participant[]): boolean {
  const notAhead = voters.filter((voter) => comparePositions(voter.position, position) <= 0);
  const hasMajority = (ids: readonly string[]): boolean =>
    2 * ids.filter((id) => notAhead.some((voter) => voter.etcdId === id)).length > ids.length;
  return voterSets.some((ids) => ids.includes(etcdId)) && voterSets.every(hasMajority);
}

function castVote(vote: Vote): Step {
  return act({ kind: 'SaveVote', vote }, { kind: 'Fence' });
}

function act(...effects: Effect[]): Step {
  return { kind: 'Act', effects };
}
