/** Tells a user which file's owner caused a permission error. */
import { statSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * A clause to append to a permission error if another user owns the path. Empty for any other error. If the path is
 * missing or cannot be reached, the clause names its closest visible parent, because that directory denies the access.
 */
export function ownerHint(error: unknown, user = process.getuid?.()): string {
  const { code, path } = error as NodeJS.ErrnoException;
  if ((code !== 'EACCES' && code !== 'EPERM') || path === undefined) return '';
  for (let visible = path; ; visible = dirname(visible)) {
    try {
      const { uid } = statSync(visible);
      return uid === user ? '' : `; ${visible} is owned by user ${uid}, but this process runs as user ${user}`;
    } catch {
      if (dirname(visible) === visible) return '';
    }
  }
}
