/**
 * Prevents user enumeration by timing. Login time depends on the hash type, which differs for users imported from etcd.
 * If all unknown names took the same time, a different login time would reveal an existing user. So each unknown name
 * takes the time of some real user, its decoy.
 */
import { createHmac } from 'node:crypto';
import type { AuthState } from '../../../store/commands/index.ts';

/**
 * Returns the hash to verify for an unknown name. It is a real user's hash, or null if no user has a password. The
 * mapping from names to users is uniform and identical on all members. It cannot be predicted without the cluster's
 * token key.
 */
export function decoyUserFor(name: string, { users, tokenKey }: AuthState): string | null {
  // Sort the hashes, which groups them by type and cost. When a user is added, an unknown name may move to a
  // neighboring hash, but that hash almost always takes the same time.
  const hashes = users.flatMap(({ passwordHash }) => passwordHash ?? []).sort();
  const share = createHmac('sha256', tokenKey).update(`stands in for ${name}`).digest().readUInt32BE(0) / 2 ** 32;
  return hashes[Math.floor(share * hashes.length)] ?? null;
}
