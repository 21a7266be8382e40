/** Chooses the keys that represent a command in diagnostics. */

import type { Keys } from '../keys/types.ts';
import type { Command } from './types.ts';

/** A transaction is represented by its first operation, and by its first comparison only if it has no operation. */
export function mainRangeOf(command: Command): Keys | null {
  if (command.kind === 'Range' || command.kind === 'DeleteRange') return command;
  if (command.kind === 'Put' || command.kind === 'Increment') return { key: command.key, rangeEnd: null };
  if (command.kind !== 'Txn') return null;
  const first = command.success[0] ?? command.failure[0];
  return (first && mainRangeOf(first)) ?? command.compares[0] ?? null;
}

/** The first range of several keys anywhere in a command, which usually dominates the time to apply it. */
export function firstSpanOf(command: Command): Keys | null {
  const ranges =
    command.kind === 'Txn'
      ? [...command.compares, ...command.success.map(firstSpanOf), ...command.failure.map(firstSpanOf)]
      : [mainRangeOf(command)];
  return ranges.find((range) => range?.rangeEnd) ?? null;
}
