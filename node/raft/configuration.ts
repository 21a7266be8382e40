/**
 * Voters and learners (thesis chapter 4). The state machine computes each new configuration
 * (node/store/cluster/membership.ts); the core only checks that it is valid.
 */
import { invariant } from './invariant.ts';
import type { Configuration, MemberId } from './types.ts';

/** Whether the member counts toward quorum, in either the incoming or the outgoing voter set. */
export function isVoter(configuration: Configuration, id: MemberId): boolean {
  return configuration.voters.includes(id) || (configuration.leaving?.includes(id) ?? false);
}

export function isMember(configuration: Configuration, id: MemberId): boolean {
  return isVoter(configuration, id) || configuration.learners.includes(id);
}

/** The union of both voter sets, in ascending order. */
export function votersOf(configuration: Configuration): readonly MemberId[] {
  return configuration.leaving === null ? configuration.voters : union(configuration.voters, configuration.leaving);
}

export function membersOf(configuration: Configuration): readonly MemberId[] {
  return union(votersOf(configuration), configuration.learners);
}

export function assertValidConfiguration(configuration: Configuration): void {
  const { voters, leaving, learners } = configuration;
  const describe = (what: string) => () => `${what} in configuration ${JSON.stringify(configuration)}`;
  for (const list of [voters, leaving ?? [], learners]) {
    invariant(isStrictlyAscending(list), describe('a member list is unsorted or has duplicates'));
    invariant(
      list.every((id) => Number.isSafeInteger(id) && id > 0),
      describe('a member id is not a positive integer'),
    );
  }
  invariant(voters.length > 0 || (leaving === null && learners.length === 0), describe('no voters'));
  invariant(leaving === null || leaving.length > 0, describe('the outgoing voter set is empty'));
  for (const id of learners) invariant(!isVoter(configuration, id), describe(`${id} is both a voter and a learner`));
}

function union(some: readonly MemberId[], others: readonly MemberId[]): readonly MemberId[] {
  return sorted([...new Set([...some, ...others])]);
}

function sorted(ids: readonly MemberId[]): readonly MemberId[] {
  return [...ids].sort((a, b) => a - b);
}

function isStrictlyAscending(ids: readonly MemberId[]): boolean {
  return ids.every((id, i) => i === 0 || (ids[i - 1] as MemberId) < id);
}
