/**
 * Users, roles and what they may do, replicated as all else. They are few and seldom changed, so they are one row,
 * written anew as a whole at each change; keys are in base64, so that the row can be JSON.
 */

/** What a role may do with keys; ReadWrite is both rights. */
export type PermissionType = 'Read' | 'Write' | 'ReadWrite';

/** A right to some keys, which are given as in `Keys`, but in base64. */
export type Permission = { readonly right: PermissionType; readonly key: string; readonly rangeEnd: string | null };

export type Role = { readonly name: string; readonly permissions: readonly Permission[] };

export type User = {
  readonly name: string;
  /** Null for a user that is known by a client certificate alone. */
  readonly passwordHash: string | null;
  readonly roles: readonly string[];
  /** The revision of this state at which the user was last changed. JSON web tokens from before are void. */
  readonly changedAt: number;
};

export type AuthState = {
  readonly isEnabled: boolean;
  /** Number of this state, which rises with each change. */
  readonly revision: number;
  /** The revision at which authentication was last enabled. Absent if that happened before `ENABLED_AT_FORMAT`. */
  readonly enabledAt?: number;
  /** The key that signs tokens, in base64. Drawn anew when authentication is enabled. */
  readonly tokenKey: string;
  /** Users in order of name; roles are ordered the same way. */
  readonly users: readonly User[];
  readonly roles: readonly Role[];
};

export type AuthChange =
  | { readonly kind: 'Enable'; readonly tokenKey: string }
  | { readonly kind: 'Disable' }
  | { readonly kind: 'AddUser'; readonly name: string; readonly passwordHash: string | null }
  | { readonly kind: 'DeleteUser'; readonly name: string }
  | { readonly kind: 'ChangePassword'; readonly name: string; readonly passwordHash: string | null }
  | { readonly kind: 'GrantRole'; readonly name: string; readonly role: string }
  | { readonly kind: 'RevokeRole'; readonly name: string; readonly role: string }
  | { readonly kind: 'AddRole'; readonly name: string }
  | { readonly kind: 'DeleteRole'; readonly name: string }
  | { readonly kind: 'GrantPermission'; readonly name: string; readonly permission: Permission }
  | {
      readonly kind: 'RevokePermission';
      readonly name: string;
      readonly key: string;
      readonly rangeEnd: string | null;
    };

/** The name of the user, and of the role, that may do everything. */
export const ROOT = 'root';

export const NO_AUTH: AuthState = { isEnabled: false, revision: 1, tokenKey: '', users: [], roles: [] };

/** The order of users and roles. It compares code units, which is the same on every machine. */
export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : a.name > b.name ? 1 : 0;
}
