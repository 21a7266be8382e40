/**
 * Makes all authorization decisions. Each command, including its nested operations, is flattened into the keys that it
 * touches and the permission that it needs for them. Anything not granted is denied.
 */

import type { AuthState, User } from '../../commands/auth-state.ts';
import { isUserCommand } from '../../commands/commands.ts';
import type { Command, Txn, TxnOperation } from '../../commands/types.ts';
import { isEmpty, keyAfter } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import { grantsOf } from './grants.ts';

export type Need = Keys & { readonly right: 'Read' | 'Write' };

/** The permissions that a command needs. Rank `Root` requires the root role; rank `User` requires any valid user. */
export type Needs = {
  readonly rank: 'User' | 'Root';
  readonly keys: readonly Need[];
  /** Leases that the command revokes or attaches keys to. The user needs write permission for all their keys. */
  readonly leases: readonly bigint[];
  /** Whether this user can do without the root role. */
  readonly exempts?: (user: User) => boolean;
  /** Whether a request without a token can do without a user, if it has a verified client certificate. */
  readonly acceptsAnyCertificate?: true;
};

export const ANY_USER: Needs = { rank: 'User', keys: [], leases: [] };
export const ROOT_ROLE: Needs = { ...ANY_USER, rank: 'Root' };

export function toAccess(ranges: readonly Keys[], right: Need['right']): Needs {
  return { ...ANY_USER, keys: ranges.map(({ key, rangeEnd }) => ({ key, rangeEnd, right })) };
}

export function needsOf(command: Command): Needs {
  if (!isUserCommand(command)) return ROOT_ROLE;
  switch (command.kind) {
    case 'Put':
    case 'Increment':
    case 'DeleteRange':
    case 'Range':
    case 'Txn': {
      const keys: Need[] = [];
      const leases = new Set<bigint>();
      addNeeds(command, keys, leases);
      return { rank: 'User', keys, leases: [...leases] };
    }
    case 'LeaseGrant':
      return ANY_USER;
    case 'LeaseRevoke':
      return { rank: 'User', keys: [], leases: [command.id] };
  }
}

function addNeeds(command: Txn | TxnOperation, keys: Need[], leases: Set<bigint>): void {
  switch (command.kind) {
    case 'Range':
      keys.push({ key: command.key, rangeEnd: command.rangeEnd, right: 'Read' });
      return;
    case 'Put':
      keys.push({ key: command.key, rangeEnd: null, right: 'Write' });
      if (command.returnPrevious) keys.push({ key: command.key, rangeEnd: null, right: 'Read' });
      if (command.lease !== 0n && command.lease !== 'Keep') leases.add(command.lease);
      return;
    case 'Increment':
      for (const right of ['Write', 'Read'] as const) keys.push({ key: command.key, rangeEnd: null, right });
      return;
    case 'DeleteRange':
      keys.push({ key: command.key, rangeEnd: command.rangeEnd, right: 'Write' });
      if (command.returnPrevious) keys.push({ key: command.key, rangeEnd: command.rangeEnd, right: 'Read' });
      return;
    case 'Txn':
      for (const { key, rangeEnd } of command.compares) keys.push({ key, rangeEnd, right: 'Read' });
      for (const operation of command.success) addNeeds(operation, keys, leases);
      for (const operation of command.failure) addNeeds(operation, keys, leases);
  }
}

export function isRoot(state: AuthState, userName: string): boolean {
  return grantsOf(state, userName).isRoot;
}

/**
 * Whether the user has the permission for all of these keys. The union of the user's roles must cover them without a
 * gap.
 */
export function permits(state: AuthState, userName: string, need: Need): boolean {
  const grants = grantsOf(state, userName);
  if (grants.isRoot) return true;
  const granted = grants[need.right];
  if (!isEmpty(need)) return granted.covers(need);
  // An empty range reveals nothing. It is denied only if it starts below all of the user's permissions.
  return granted.isEmpty || granted.overlaps({ key: Buffer.alloc(0), rangeEnd: keyAfter(need.key) });
}

export function isReadOnly(state: AuthState, userName: string): boolean {
  const grants = grantsOf(state, userName);
  return !grants.isRoot && grants.Write.isEmpty;
}
