/** Explains to a user why a file could not be opened. */

/**
 * Returns only the reason, for use in a sentence that names the file. Node's `EACCES: permission denied` is replaced,
 * because it does not say what to do.
 */
export function reasonOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code !== 'EACCES' && code !== 'EPERM') return message;
  return 'permission denied: fix the file permissions, or run as a user with access';
}
