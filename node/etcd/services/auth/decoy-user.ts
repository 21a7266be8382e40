/**
 * Prevents user enumeration by timing. Login time depends on the hash type, which differs for users imported from etcd.
 * If all unknown names took the same time, existing names would stand out, so each unknown name mimics a real user.
 */
import { createHmac } from 'node:crypto';
import type { AuthState } from '../../../store/auth/state.ts';

/**
 * Returns a real user's hash to verify against for an unknown name, or null if no user has a password. Names map to
 * users uniformly, identically on all members, and unpredictably without the cluster's key.
 */
export function decoyUserFor(name: string, { users, tokenKey }: AuthState): string | null {
  // Sorting groups hashes by type and cost, so that adding a user changes the timing of very few names.
  const hashes = users.flatMap(({ passwordHash }) => passwordHash ?? []).sort();
  const share = createHmac('sha256', tokenKey).update(`stands in for ${name}`).digest().readUInt32BE(0) / 2 ** 32;
  return hashes[Math.floor(share * hashes.length)] ?? null;
}
