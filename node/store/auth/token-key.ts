/**
 * The format of the replicated key that signs tokens.
 *
 * A prefix of the key also records whether client certificates are subject to roles. Clusters that enabled
 * authentication under an earlier release treat every client certificate as an administrator's, and must keep doing so.
 * Every release stores and replicates the key as opaque base64, so the prefix needs no new data format, and members of
 * different versions keep identical state.
 */
import type { AuthState } from './state.ts';

/** Decodes as base64 to exactly 9 bytes, so the secret that follows is still valid base64. */
const ROLES_PREFIX = 'CertsUseRBAC';

/** Builds the token key of a cluster that enables authentication or imports its users. */
export function tokenKeyFrom(secret: Buffer): string {
  return `${ROLES_PREFIX}${secret.toString('base64')}`;
}

/** A derived secret has 32 bytes, as do the random ones of earlier releases. This length marks a secret as random. */
const RANDOM_SECRET_BYTES = 48;

export function randomTokenKey(randomBytes: (count: number) => Buffer): string {
  return tokenKeyFrom(randomBytes(RANDOM_SECRET_BYTES));
}

/** A random key that keeps the cluster's rule for client certificates. */
export function replacementKey(state: AuthState, randomBytes: (count: number) => Buffer): string {
  const key = randomTokenKey(randomBytes);
  return certificatesNeedRoot(state) ? key : withoutRootRequirement(key);
}

/**
 * Whether the key in use may have been derived from etcd's data. Earlier releases did not record that, so this looks for
 * traces of an import. Replacing every old key would log out the clients of all other clusters.
 */
export function mayHaveDerivedKey({ isEnabled, enabledAt, tokenKey, users }: AuthState, isRestored: boolean): boolean {
  const secretBytes = Buffer.byteLength(withoutRootRequirement(tokenKey), 'base64');
  if (!isEnabled || enabledAt !== undefined || secretBytes === RANDOM_SECRET_BYTES) return false;
  // Only an imported user has a bare bcrypt hash.
  return isRestored || users.some(({ passwordHash }) => passwordHash?.startsWith('$'));
}

/** Whether, by default, a client certificate needs the root role to make administrative calls. */
export function certificatesNeedRoot({ tokenKey }: AuthState): boolean {
  return tokenKey.startsWith(ROLES_PREFIX);
}

/** Removes the prefix, so that every client certificate has administrative access, as in earlier releases. */
export function withoutRootRequirement(tokenKey: string): string {
  return tokenKey.startsWith(ROLES_PREFIX) ? tokenKey.slice(ROLES_PREFIX.length) : tokenKey;
}
