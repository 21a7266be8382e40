/** Formats the location of a snapshot for records, logs and responses. */
import { mayHaveSplitPassword } from '../../runtime/url-password.ts';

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

/** Like `withoutSecrets`, for a source that may be mistyped because no download from it has succeeded. */
export function describeSource(source: string): string {
  return mayHaveSplitPassword(source)
    ? 'the URL (if it has a password, percent-encode its special characters)'
    : withoutSecrets(source);
}
