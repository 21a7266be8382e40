/** Formats the location of a snapshot for records, logs and responses. */

/**
 * Returns a path unchanged, and a URL without its credentials and query, which holds the secret of a presigned URL.
 * Access to a member's status must not give access to the backups.
 */
export function withoutSecrets(source: string): string {
  if (!URL.canParse(source) || !/^https?:/.test(source)) return source;
  const { origin, pathname } = new URL(source);
  return origin + pathname;
}
