/** Formats the outcomes of one fault on one system as a table cell. */
import type { Outcome } from './run.ts';

/** Lists every round, because a median would hide that the share depends on whether the leader changed. */
export function describeRounds(outcomes: readonly Outcome[]): string {
  return Object.entries(Object.groupBy(outcomes, ({ leader }) => leader))
    .map(([leader, rounds]) => `${rounds.map(({ share }) => Math.round(100 * share)).join(', ')}% (${leader} leader)`)
    .join('; ');
}
