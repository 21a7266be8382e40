/** Chooses the keys that represent a command in diagnostics. */

import type { Keys } from '../keys/types.ts';
import type { Command } from './types.ts';

/** A transaction is represented by its first range, which usually dominates its cost, or else by its first key. */
export function mainRangeOf(command: Command): Keys | null {
  if (command.kind === 'Range' || command.kind === 'DeleteRange') return command;
  if (command.kind === 'Put') return { key: command.key, rangeEnd: null };
  if (command.kind !== 'Txn') return null;
  let main: Keys | null = null;
  for (const compare of command.compares) main = preferred(main, compare);
  for (const operation of command.success) main = preferred(main, mainRangeOf(operation));
  for (const operation of command.failure) main = preferred(main, mainRangeOf(operation));
  return main;
}

function preferred(earlier: Keys | null, later: Keys | null): Keys | null {
  return earlier === null || (earlier.rangeEnd === null && later?.rangeEnd) ? later : earlier;
}
