/**
 * The format of the replicated key that signs tokens.
 *
 * A prefix of the key also records whether client certificates are subject to roles. Clusters that enabled
 * authentication under an earlier release treat every client certificate as an administrator's, and must keep doing so.
 * Every release stores and replicates the key as opaque base64, so the prefix needs no new data format, and members of
 * different versions keep identical state.
 */
import type { AuthState } from './state.ts';

/** Valid base64 for 9 bytes, so the random part stays aligned. */
const ROLES_PREFIX = 'CertsUseRBAC';

/** Builds the token key of a cluster that enables authentication or imports its users. */
export function tokenKeyFrom(secret: Buffer): string {
  return `${ROLES_PREFIX}${secret.toString('base64')}`;
}

/** Whether, by default, a client certificate needs the root role to make administrative calls. */
export function certificatesNeedRoot({ tokenKey }: AuthState): boolean {
  return tokenKey.startsWith(ROLES_PREFIX);
}

/**
 * Returns the key in the form that earlier releases used, with which every client certificate has administrative
 * access.
 */
export function withoutRootRequirement(tokenKey: string): string {
  return tokenKey.startsWith(ROLES_PREFIX) ? tokenKey.slice(ROLES_PREFIX.length) : tokenKey;
}
