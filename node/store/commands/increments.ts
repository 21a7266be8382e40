import { flattenTxn } from './flatten-txn.ts';
import type { Command, Increment } from './types.ts';

const NONE: readonly Increment[] = [];

/** The increments of a command, in all branches. */
export function incrementsOf(command: Command): readonly Increment[] {
  if (command.kind === 'Increment') return [command];
  return command.kind === 'Txn' ? flattenTxn(command).filter((operation) => operation.kind === 'Increment') : NONE;
}
