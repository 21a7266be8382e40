/** What a write can add to the store. The capacity checks share this one walk of the command. */

import { COMMANDS, namesKeys, payloadBytes } from '../../store/commands/index.ts';
import { RECORD_BYTES } from '../../store/history/index.ts';
import type { Command, Increment, Put } from '../../store/types.ts';

export type Footprint = {
  /** The puts and increments of all branches. */
  readonly puts: readonly (Put | Increment)[];
  /** The most that the store's size can grow. As in etcd, a transaction counts its larger branch. */
  readonly growthBytes: number;
  readonly longestKeyBytes: number;
  /** Whether the command is a grant, or has an increment with an expiry. */
  readonly mayGrantLease: boolean;
};

type Tally = { puts: (Put | Increment)[]; growthBytes: number; longestKeyBytes: number; mayGrantLease: boolean };

export function footprintOf(command: Command): Footprint {
  const tally: Tally = { puts: [], growthBytes: 0, longestKeyBytes: 0, mayGrantLease: command.kind === 'LeaseGrant' };
  tally.growthBytes = add(tally, command);
  return tally;
}

/**
 * Every command kind that names keys must be handled here, because an omitted put would bypass all quotas.
 *
 * @returns the command's growth in bytes
 */
function add(tally: Tally, command: Command): number {
  if (!namesKeys(command)) return command.kind === 'LeaseGrant' ? RECORD_BYTES : 0;
  switch (command.kind) {
    case 'Put':
    case 'Increment':
      // A push to an empty array would reserve space for 16 more elements.
      if (tally.puts.length === 0) tally.puts = [command];
      else tally.puts.push(command);
      tally.longestKeyBytes = Math.max(tally.longestKeyBytes, command.key.length);
      tally.mayGrantLease ||= command.kind === 'Increment' && command.expiry !== null;
      return RECORD_BYTES + payloadBytes(command);
    case 'Txn':
      return Math.max(addAll(tally, command.success), addAll(tally, command.failure));
    // A standby must not reject what its source has accepted, so only its own backend quota applies.
    case 'Replay':
      return COMMANDS.Replay.grows(command) ? payloadBytes(command) : 0;
    case 'DeleteRange':
    case 'Range':
      return 0;
  }
}

function addAll(tally: Tally, branch: readonly Command[]): number {
  let bytes = 0;
  for (const operation of branch) bytes += add(tally, operation);
  return bytes;
}
