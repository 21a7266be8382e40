/** The users, roles and quotas of a cluster, as the operator manages them. */

export const ROOT = 'root';

/** Access to one key, or to the half-open range from `key` to `end`. Both are base64, as in etcd's API. */
export type Permission = {
  readonly access: 'Read' | 'Write' | 'ReadWrite';
  readonly key: string;
  /** Null for a single key. */
  readonly end: string | null;
};

/** The quota of a prefix; null means unlimited. */
export type PrefixQuota = {
  readonly prefix: string;
  readonly keys: number | null;
  readonly bytes: number | null;
  readonly writesPerSecond: number | null;
};

export type StoredUsers = {
  readonly isAuthEnabled: boolean;
  /** The roles of each user. */
  readonly users: ReadonlyMap<string, readonly string[]>;
  /** The permissions of each role. */
  readonly roles: ReadonlyMap<string, readonly Permission[]>;
  /** The quotas of all UTF-8 prefixes. */
  readonly limits: readonly PrefixQuota[];
};

export type UserChange =
  | { readonly kind: 'AddRole'; readonly role: string }
  | { readonly kind: 'DeleteRole'; readonly role: string }
  /** Replaces an existing permission for the same range. */
  | { readonly kind: 'Grant'; readonly role: string; readonly permission: Permission }
  | { readonly kind: 'Revoke'; readonly role: string; readonly permission: Permission }
  /** A user without a password can authenticate only with a certificate. */
  | { readonly kind: 'AddUser'; readonly user: string; readonly password: string | null }
  | { readonly kind: 'SetPassword'; readonly user: string; readonly password: string }
  | { readonly kind: 'GiveRole'; readonly user: string; readonly role: string }
  | { readonly kind: 'DeleteUser'; readonly user: string }
  /** Replaces an existing quota for the same prefix. */
  | { readonly kind: 'SetLimit'; readonly limit: PrefixQuota }
  | { readonly kind: 'RemoveLimit'; readonly prefix: string };

/** All methods throw the client's `QuorateError`. */
export interface Users {
  /** A linearizable read of the users and roles with this name prefix, and of all quotas. */
  read(prefix: string): Promise<StoredUsers>;
  change(change: UserChange): Promise<void>;
  /** Whether the user can log in with this password. Requires authentication to be enabled. */
  checkPassword(user: string, password: string): Promise<boolean>;
  /** Enables or disables authentication. Idempotent. Creates a root user without a password if there is none. */
  setAuthentication(isEnabled: boolean): Promise<void>;
}
