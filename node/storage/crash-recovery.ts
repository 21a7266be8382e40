/**
 * Every combination of record, state folders and log that a crash can leave, and what start does with it. A crash
 * leaves these and no others, because the record is replaced atomically and in this order: new state flushed, record
 * with `isLogRestarted` false, log restarted, record with `isLogRestarted` true, old state removed.
 *
 * | record             | its state  | other states | log                      | left by a crash                  | start            |
 * |--------------------|------------|--------------|--------------------------|----------------------------------|------------------|
 * | absent             | -          | none         | absent                   | before the first start had ended | DrawIncarnation  |
 * | absent             | -          | some         | any, or present          | never                            | DataDamaged      |
 * | no current state   | -          | any          | any                      | parked, joining, or in a grant   | Go on            |
 * | current            | absent     | any          | any                      | never                            | DataDamaged      |
 * | current, log due   | present    | any          | base up to its position  | between the two records          | RestartLog       |
 * | current, log due   | present    | any          | base above its position  | never                            | DataDamaged      |
 * | current, log done  | present    | any          | base below its position  | never                            | DataDamaged      |
 * | current, log done  | present    | any          | base at or above it      | any other time                   | Go on            |
 *
 * A log that is due is restarted even if its base is right: it may hold entries after the position that the new state
 * has replaced. Nothing is appended between the two records, so doing it twice loses nothing.
 * States that are not current are what an unfinished grant or snapshot, or a sent or installed one, has left: removed.
 * Then the applied state must fit the log (`checkApplied`).
 */
import type { DirectoryRecord } from './directory-record.ts';
import type { LogPosition, RestoredLog } from './types.ts';

export type Found = {
  readonly record: DirectoryRecord | null;
  readonly stateDirectories: readonly string[];
  readonly hasLog: boolean;
  /** The position that the log begins after; zeros when there is no log. */
  readonly base: LogPosition;
};

export type StartPlan =
  | { readonly kind: 'DrawIncarnation' }
  | { readonly kind: 'GoOn'; readonly remove: readonly string[] }
  | { readonly kind: 'RestartLog'; readonly remove: readonly string[] }
  | { readonly kind: 'Refuse'; readonly what: string };

export function planStart({ record, stateDirectories, hasLog, base }: Found): StartPlan {
  if (record === null) {
    if (!hasLog && stateDirectories.length === 0) return { kind: 'DrawIncarnation' };
    return { kind: 'Refuse', what: 'it is missing, although the directory contains a log or a state' };
  }
  const { current } = record;
  if (current === null) return { kind: 'GoOn', remove: stateDirectories };
  if (!stateDirectories.includes(current.folder))
    return { kind: 'Refuse', what: `its state directory ${current.folder} is missing` };
  const remove = stateDirectories.filter((name) => name !== current.folder);
  const began = current.position.index;
  if (!current.isLogRestarted && base.index <= began) return { kind: 'RestartLog', remove };
  if (current.isLogRestarted && base.index >= began) return { kind: 'GoOn', remove };
  return {
    kind: 'Refuse',
    what:
      `the log starts after index ${base.index}, but its state started at ${began}: they do not belong together, ` +
      'or segments are missing',
  };
}

/**
 * Why this applied state cannot belong to this log; null when it can. Such a pair is never repaired: either of the two
 * could be the wrong one.
 */
export function checkApplied(
  applied: LogPosition,
  { base, entries }: Pick<RestoredLog, 'base' | 'entries'>,
): string | null {
  const lastIndex = base.index + entries.length;
  if (applied.index < base.index) {
    return (
      `the state has applied index ${applied.index}, but the log starts after ${base.index}: the entries in ` +
      'between are lost'
    );
  }
  if (applied.index > lastIndex) {
    return `the state has applied index ${applied.index}, but the log ends at ${lastIndex}: durable entries are lost`;
  }
  const term = applied.index === base.index ? base.term : entries[applied.index - base.index - 1]!.term;
  if (applied.term === term) return null;
  return `the state has applied entry ${applied.index} with term ${applied.term}, but the log has it with term ${term}`;
}
