/**
 * The single table of each replicated command's properties. Code that treats commands differently consults this table,
 * so the compiler requires every property to be defined for a new command.
 */

import type { Keys } from '../keys/types.ts';
import { MAX_COUNTER_BYTES } from './counter.ts';
import type { Command, CommandOf, Put, Replay, Txn } from './types.ts';

type Kind = Command['kind'];

type Traits<C extends Command> = {
  /**
   * Who may propose the command when authentication is enabled: any user with permission for its keys, only a user with
   * the root role, or the members themselves. Root may also request the commands that members propose.
   */
  readonly proposer: 'User' | 'Root' | 'Member';
  /**
   * Whether the command is rejected while a member is marked corrupt. As in etcd, this covers key and lease operations.
   */
  readonly failsIfCorrupt: boolean;
  /** Whether the command is rejected on a standby, which copies keys, leases and users from its source cluster. */
  readonly failsIfFollowing: boolean;
  /** Whether the command grows the store, and is therefore rejected while a disk or the quota is full. */
  readonly grows: boolean | ((command: C) => boolean);
  /**
   * The size of the keys and values that the command carries. 0 means that the command names no keys. The store then
   * prefetches nothing for it, and never delays it for a range delete that is still in progress.
   */
  readonly bytes: 0 | ((command: C) => number);
};

export const COMMANDS = {
  Put: {
    proposer: 'User',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: true,
    bytes: bytesOfPut,
  },
  Increment: {
    proposer: 'User',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: true,
    bytes: ({ key }) => key.length + MAX_COUNTER_BYTES,
  },
  DeleteRange: {
    proposer: 'User',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: false,
    bytes: bytesOfKeys,
  },
  Range: {
    proposer: 'User',
    failsIfCorrupt: true,
    failsIfFollowing: false,
    grows: false,
    bytes: bytesOfKeys,
  },
  Txn: {
    proposer: 'User',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: anyGrows,
    bytes: bytesOfTxn,
  },
  Compact: {
    proposer: 'Member',
    failsIfCorrupt: true,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  RaiseRevision: {
    proposer: 'Root',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: false,
    bytes: 0,
  },
  LeaseGrant: {
    proposer: 'User',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: true,
    bytes: 0,
  },
  LeaseRevoke: {
    proposer: 'User',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: false,
    bytes: 0,
  },
  LeaseExpire: {
    proposer: 'Member',
    failsIfCorrupt: true,
    failsIfFollowing: true,
    grows: false,
    bytes: 0,
  },
  LeaseCheckpoint: {
    proposer: 'Member',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  ChangeMembership: {
    proposer: 'Member',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  RaiseFormat: {
    proposer: 'Member',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  ChangeAuth: {
    proposer: 'Root',
    failsIfCorrupt: false,
    failsIfFollowing: true,
    grows: false,
    bytes: 0,
  },
  MarkCorrupt: {
    proposer: 'Member',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  MarkOverQuota: {
    proposer: 'Member',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  NoteTime: {
    proposer: 'Member',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  Replay: {
    proposer: 'Root',
    failsIfCorrupt: true,
    failsIfFollowing: false,
    grows: ({ events }) => events.some(({ kind }) => kind === 'Put'),
    bytes: bytesOfReplay,
  },
  Follow: {
    proposer: 'Root',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  Replicate: {
    proposer: 'Root',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
  SetLimit: {
    proposer: 'Root',
    failsIfCorrupt: false,
    failsIfFollowing: false,
    grows: false,
    bytes: 0,
  },
} satisfies { readonly [K in Kind]: Traits<CommandOf<K>> };

/** The commands that any user may request. */
export type UserCommand = CommandOf<{ [K in Kind]: (typeof COMMANDS)[K]['proposer'] extends 'User' ? K : never }[Kind]>;

/** The commands that name the keys that they read or write. */
export type KeyCommand = CommandOf<{ [K in Kind]: (typeof COMMANDS)[K]['bytes'] extends 0 ? never : K }[Kind]>;

export function namesKeys(command: Command): command is KeyCommand {
  return traitsOf(command).bytes !== 0;
}

/** Whether any user may request the command, given permission for the keys that it touches. */
export function isUserCommand(command: Command): command is UserCommand {
  return traitsOf(command).proposer === 'User';
}

/** Whether members propose the command on their own, without a user request. */
export function isMemberCommand(command: Command): boolean {
  return traitsOf(command).proposer === 'Member';
}

export function failsIfCorrupt(command: Command): boolean {
  return traitsOf(command).failsIfCorrupt;
}

export function failsIfFollowing(command: Command): boolean {
  return traitsOf(command).failsIfFollowing;
}

export function growsStore(command: Command): boolean {
  const { grows } = traitsOf(command);
  return typeof grows === 'boolean' ? grows : grows(command);
}

/** The size of the keys and values that the command carries. */
export function payloadBytes(command: Command): number {
  const { bytes } = traitsOf(command);
  return bytes === 0 ? 0 : bytes(command);
}

/** TypeScript cannot tell that each function in the table gets a command of its own kind, hence the cast. */
function traitsOf({ kind }: Command): Traits<Command> {
  return COMMANDS[kind] as Traits<Command>;
}

function anyGrows({ success, failure }: Txn): boolean {
  return success.some(growsStore) || failure.some(growsStore);
}

function bytesOfPut({ key, value }: Put): number {
  return key.length + (value === 'Keep' ? 0 : value.length);
}

function bytesOfKeys({ key, rangeEnd }: Keys): number {
  return key.length + (rangeEnd?.length ?? 0);
}

function bytesOfReplay({ events }: Replay): number {
  let bytes = 0;
  for (const { item } of events) bytes += item.key.length + item.value.length;
  return bytes;
}

function bytesOfTxn({ compares, success, failure }: Txn): number {
  let bytes = 0;
  for (const compare of compares) {
    bytes += bytesOfKeys(compare) + (compare.target === 'Value' ? compare.value.length : 0);
  }
  for (const operation of success) bytes += payloadBytes(operation);
  for (const operation of failure) bytes += payloadBytes(operation);
  return bytes;
}
