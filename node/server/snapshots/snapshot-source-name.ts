/** Formats the location of a snapshot for records, logs and responses. */

/**
 * Returns a path unchanged. Strips the credentials and the query from a URL, because the query holds the secret of a
 * presigned URL. Access to a member's status must not give access to the backups.
 */
export function withoutSecrets(source: string): string {
  if (!/^https?:/i.test(source)) return source;
  if (!URL.canParse(source)) return 'an invalid URL';
  const { origin, pathname } = new URL(source);
  return origin + pathname;
}
