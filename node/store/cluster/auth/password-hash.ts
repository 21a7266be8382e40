/** The part of a stored password hash that etcd's snapshot format carries. */

/**
 * Returns the bcrypt hash, which follows the scrypt hash (etcd/services/auth/password.ts). An older password with only
 * an scrypt hash is exported unchanged: etcd cannot verify it, but it works again after a migration back to Quorate.
 */
export function hashForEtcd(passwordHash: string): string {
  const at = passwordHash.indexOf('$$');
  return at === -1 ? passwordHash : passwordHash.slice(at + 1);
}
