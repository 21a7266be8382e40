/**
 * The format of the replicated key that signs tokens: `[CertsUseRBAC] [mark] secret`. Every release stores and
 * replicates the key as opaque base64, so neither the prefix nor the mark needs a data format.
 *
 * | Mark       | The key                                                                   |
 * |------------|---------------------------------------------------------------------------|
 * | `PrivKey1` | is private: it leaves the members only as a stand-in                      |
 * | `StandIn1` | is a stand-in, which the readers of a backup know                         |
 * | none       | is from release 0.11.0 or earlier, whose backups hold it, or from an etcd |
 */
import { hash } from 'node:crypto';
import type { AuthState } from '../../commands/auth-state.ts';

/**
 * Without this prefix, members of release 0.11.0 treat every client certificate as an administrator's. It decodes to
 * exactly 9 bytes, so the rest is still valid base64.
 */
const ROLES_PREFIX = 'CertsUseRBAC';
const PRIVATE_MARK = 'PrivKey1';
const STAND_IN_MARK = 'StandIn1';
const MARK_BYTES = 6;
/** The size of a random key, including its mark. */
const RANDOM_KEY_BYTES = 48;
const SECRET_BYTES = RANDOM_KEY_BYTES - MARK_BYTES;

/** Builds an unmarked key. */
export function tokenKeyFrom(secret: Buffer): string {
  return `${ROLES_PREFIX}${secret.toString('base64')}`;
}

export function randomTokenKey(randomBytes: (count: number) => Buffer): string {
  return `${ROLES_PREFIX}${PRIVATE_MARK}${randomBytes(SECRET_BYTES).toString('base64')}`;
}

/** A random key that has the prefix only if the current key has it. */
export function replacementKey(state: AuthState, randomBytes: (count: number) => Buffer): string {
  const key = randomTokenKey(randomBytes);
  return certificatesNeedRoot(state) ? key : withoutRootRequirement(key);
}

/** What a backup holds in place of a key. It is a one-way hash, so that all members produce the same stand-in. */
export function standInFor(tokenKey: string): string {
  const key = withoutRootRequirement(tokenKey);
  if (key === '' || key.startsWith(STAND_IN_MARK)) return tokenKey;
  const secret = hash('sha512', `stand-in for ${key}`, 'buffer').subarray(0, SECRET_BYTES);
  return `${key === tokenKey ? '' : ROLES_PREFIX}${STAND_IN_MARK}${secret.toString('base64')}`;
}

export function hasPrivateKey({ tokenKey }: AuthState): boolean {
  return withoutRootRequirement(tokenKey).startsWith(PRIVATE_MARK);
}

/** Whether the key has the prefix. */
export function certificatesNeedRoot({ tokenKey }: AuthState): boolean {
  return tokenKey.startsWith(ROLES_PREFIX);
}

/** Removes the prefix. */
export function withoutRootRequirement(tokenKey: string): string {
  return tokenKey.startsWith(ROLES_PREFIX) ? tokenKey.slice(ROLES_PREFIX.length) : tokenKey;
}
