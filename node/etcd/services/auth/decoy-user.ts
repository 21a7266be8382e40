/**
 * Whom a name is like that no password belongs to. How long a login takes depends on how the password is kept, which for users who came
 * from an etcd is otherwise than for others: names could be guessed by it if all unknown ones took the same time.
 */
import { createHmac } from 'node:crypto';
import type { AuthState } from '../../../store/auth/state.ts';

/**
 * The hash to hold a password against, whatever comes of it; null where nobody has a password. Of all names as many are like each
 * user, on each member the same ones, and only who has the cluster's key knows which.
 */
export function decoyUserFor(name: string, { users, tokenKey }: AuthState): string | null {
  // In order of their kinds and costs: so hardly any name takes another time once there is a user more.
  const hashes = users.flatMap(({ passwordHash }) => passwordHash ?? []).sort();
  const share = createHmac('sha256', tokenKey).update(`stands in for ${name}`).digest().readUInt32BE(0) / 2 ** 32;
  return hashes[Math.floor(share * hashes.length)] ?? null;
}
