/**
 * Decides how startup handles every combination of files that a crash can leave: the record (directory-record.ts), the
 * state directories (each a RocksDB database) and the log. The record is replaced atomically. The log's base is the
 * position just before its first entry. A new state comes from a snapshot, a bootstrap or a quorum recovery, and is
 * installed in this order:
 *
 * 1. Flush the new state.
 * 2. Write the record with `isLogRestarted` false.
 * 3. Restart the log: discard its entries and set its base to the state's position.
 * 4. Write the record with `isLogRestarted` true.
 * 5. Remove the old state.
 *
 * So only these combinations can occur:
 *
 * | record           | its state | other states | log                       | left by a crash                 | startup         |
 * |------------------|-----------|--------------|---------------------------|---------------------------------|-----------------|
 * | absent           | -         | none         | absent                    | during the first startup        | Initialize      |
 * | absent           | -         | some         | any, or present           | never                           | DataDamaged     |
 * | no current state | -         | any          | any                       | before a first state is current | Continue        |
 * | current          | absent    | any          | any                       | never                           | DataDamaged     |
 * | restart pending  | present   | any          | base <= state's position  | between the two record writes   | RestartLog      |
 * | restart pending  | present   | any          | base > state's position   | never                           | DataDamaged     |
 * | log restarted    | present   | any          | base < state's position   | never                           | DataDamaged     |
 * | log restarted    | present   | any          | base >= state's position  | at any other time               | Continue        |
 *
 * Startup performs a pending log restart even if the base is already correct, because the log may hold later entries
 * that the new state has superseded. Nothing is appended between the two record writes, so repeating the restart loses
 * nothing.
 *
 * Startup removes all other states, which are leftovers of interrupted installations and snapshot transfers. It then
 * checks that the applied state is consistent with the log (`checkApplied`).
 */
import type { DirectoryRecord } from './directory-record.ts';
import type { LogPosition, RestoredLog } from './types.ts';

export type Found = {
  readonly record: DirectoryRecord | null;
  readonly stateDirectories: readonly string[];
  readonly hasLog: boolean;
  /** The position just before the log's first entry; zeros if there is no log. */
  readonly base: LogPosition;
};

export type StartPlan =
  | { readonly kind: 'Initialize' }
  | { readonly kind: 'Continue'; readonly remove: readonly string[] }
  | { readonly kind: 'RestartLog'; readonly remove: readonly string[] }
  | { readonly kind: 'Refuse'; readonly what: string };

export function planStart({ record, stateDirectories, hasLog, base }: Found): StartPlan {
  if (record === null) {
    if (!hasLog && stateDirectories.length === 0) return { kind: 'Initialize' };
    return { kind: 'Refuse', what: 'it is missing, although the directory contains a log or a state' };
  }
  const { current } = record;
  if (current === null) return { kind: 'Continue', remove: stateDirectories };
  if (!stateDirectories.includes(current.folder))
    return { kind: 'Refuse', what: `its state directory ${current.folder} is missing` };
  const remove = stateDirectories.filter((name) => name !== current.folder);
  const began = current.position.index;
  if (!current.isLogRestarted && base.index <= began) return { kind: 'RestartLog', remove };
  if (current.isLogRestarted && base.index >= began) return { kind: 'Continue', remove };
  return {
    kind: 'Refuse',
    what:
      `the log starts after index ${base.index}, but its state started at ${began}: they do not belong together, ` +
      'or segments are missing',
  };
}

/**
 * Returns why the applied state is inconsistent with the log, or null if it is consistent. A mismatch is never
 * repaired, because either side could be the wrong one.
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
