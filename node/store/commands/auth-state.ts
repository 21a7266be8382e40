/**
 * The replicated users, roles and permissions. They are few and rarely change, so they are stored in one RocksDB value
 * that each change rewrites. Keys are base64-encoded so that this value can be JSON.
 */

export type PermissionType = 'Read' | 'Write' | 'ReadWrite';

/** A permission for a key or range. The fields are those of `Keys`, in base64. */
export type Permission = { readonly right: PermissionType; readonly key: string; readonly rangeEnd: string | null };

export type Role = { readonly name: string; readonly permissions: readonly Permission[] };

export type User = {
  readonly name: string;
  /** Null for a user who authenticates only with a client certificate. */
  readonly passwordHash: string | null;
  readonly roles: readonly string[];
  /** The auth revision at which the user last changed. JWTs issued earlier are invalid. */
  readonly changedAt: number;
};

export type AuthState = {
  readonly isEnabled: boolean;
  /** The auth revision, which increases with each change. */
  readonly revision: number;
  /**
   * The auth revision at which authentication was last enabled. Absent if the cluster's data format was then older than
   * `ENABLED_AT_FORMAT`.
   */
  readonly enabledAt?: number;
  /** The base64 key that signs tokens (token-key.ts). It is regenerated whenever authentication is enabled. */
  readonly tokenKey: string;
  /** Sorted by name, as are the roles. */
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

/** The name of the user and of the role that have all permissions. */
export const ROOT = 'root';

export const NO_AUTH: AuthState = { isEnabled: false, revision: 1, tokenKey: '', users: [], roles: [] };

/** Orders users and roles by code unit, so that the order does not depend on the machine's locale. */
export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : a.name > b.name ? 1 : 0;
}
