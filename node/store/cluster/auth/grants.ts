/**
 * Compiles the permissions of a user's roles, so that checking a key is a binary search. Every change of users or roles
 * creates a new `AuthState`, so the compiled form of a state cannot become stale.
 */

import { type AuthState, type Permission, ROOT } from '../../commands/auth-state.ts';
import { KeyRanges } from '../../keys/key-ranges.ts';
import type { Keys } from '../../keys/types.ts';

export type Grants = { readonly isRoot: boolean; readonly Read: KeyRanges; readonly Write: KeyRanges };

const NO_GRANTS = compile([], []);
const grantsByState = new WeakMap<AuthState, Map<string, Grants>>();
/** The users of a role share its decoded keys. */
const keysByPermission = new WeakMap<Permission, Keys>();

export function grantsOf(state: AuthState, userName: string): Grants {
  const byUser = grantsByState.getOrInsertComputed(state, () => new Map());
  const known = byUser.get(userName);
  if (known !== undefined) return known;
  const user = state.users.find(({ name }) => name === userName);
  if (user === undefined) return NO_GRANTS;
  const grants = compile(user.roles, state.roles);
  byUser.set(userName, grants);
  return grants;
}

function compile(roleNames: readonly string[], roles: AuthState['roles']): Grants {
  const held = new Set(roleNames);
  const permissions = roles.flatMap((role) => (held.has(role.name) ? role.permissions : []));
  const rangesFor = (needed: 'Read' | 'Write'): KeyRanges =>
    new KeyRanges(permissions.filter(({ right }) => right === needed || right === 'ReadWrite').map(keysOf));
  return { isRoot: held.has(ROOT), Read: rangesFor('Read'), Write: rangesFor('Write') };
}

function keysOf(permission: Permission): Keys {
  return keysByPermission.getOrInsertComputed(permission, ({ key, rangeEnd }) => ({
    key: Buffer.from(key, 'base64'),
    rangeEnd: rangeEnd === null ? null : Buffer.from(rangeEnd, 'base64'),
  }));
}
