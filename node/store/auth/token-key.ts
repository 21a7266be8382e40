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

/** Whether, by default, a client certificate needs the root role to make administrative calls. */
export function certificatesNeedRoot({ tokenKey }: AuthState): boolean {
  return tokenKey.startsWith(ROLES_PREFIX);
}

/** Removes the prefix, so that every client certificate has administrative access, as in earlier releases. */
export function withoutRootRequirement(tokenKey: string): string {
  return tokenKey.startsWith(ROLES_PREFIX) ? tokenKey.slice(ROLES_PREFIX.length) : tokenKey;
}
