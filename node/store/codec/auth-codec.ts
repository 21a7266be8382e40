/** Encodes the auth state and auth changes as part of log entries. */

import type { AuthChange, AuthState } from '../commands/auth-state.ts';
import { DamagedRecord, UnknownEntry } from '../commands/errors.ts';

const kinds: readonly AuthChange['kind'][] = [
  'Enable',
  'Disable',
  'AddUser',
  'DeleteUser',
  'ChangePassword',
  'GrantRole',
  'RevokeRole',
  'AddRole',
  'DeleteRole',
  'GrantPermission',
  'RevokePermission',
];

/**
 * Decodes the complete auth state that a command carries. Returns null for an empty string.
 *
 * @throws DamagedRecord
 */
export function decodeAuth(text: string): AuthState | null {
  if (text === '') return null;
  try {
    return JSON.parse(text) as AuthState;
  } catch {
    throw new DamagedRecord('the users and roles in a command are not valid JSON');
  }
}

/** Returns a number for the change's kind, and the other fields as JSON. Kind numbers are never reused. */
export function encodeAuthChange(change: AuthChange): { readonly number: number; readonly text: string } {
  const { kind, ...rest } = change;
  return { number: kinds.indexOf(kind), text: JSON.stringify(rest) };
}

/** @throws UnknownEntry, DamagedRecord */
export function decodeAuthChange(number: number, text: string): AuthChange {
  const kind = kinds[number];
  if (kind === undefined) throw new UnknownEntry('change of users and roles', number);
  try {
    return { kind, ...(JSON.parse(text) as object) } as AuthChange;
  } catch {
    throw new DamagedRecord(`the auth change ${kind} is not valid JSON`);
  }
}
