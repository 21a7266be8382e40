import { hash } from 'node:crypto';
import type { AuthState } from '../../commands/auth-state.ts';
import { hashForEtcd } from './password-hash.ts';

/**
 * Hashes the users and roles, without the fields that differ between a source cluster and its standby. Clusters of
 * different releases compare the result, so it must not change for a standby's users. A standby has only the bcrypt part
 * of each password hash.
 */
export function hashAuth({ isEnabled, revision, users, roles }: AuthState): string {
  const content = [
    isEnabled,
    revision,
    sorted(users.map((user) => [user.name, hashForEtcd(user.passwordHash ?? ''), sorted(user.roles)])),
    sorted(
      roles.map(({ name, permissions }) => [
        name,
        sorted(permissions.map(({ right, key, rangeEnd }) => [right, key, rangeEnd ?? ''])),
      ]),
    ),
  ];
  return hash('sha256', JSON.stringify(content));
}

/** A standby receives the users in etcd's snapshot format, which orders the lists differently. */
function sorted(items: readonly unknown[]): string[] {
  return items.map((item) => JSON.stringify(item)).sort();
}
