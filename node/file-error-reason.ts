/** Why the system refused to open a file, for people. */

/**
 * The reason alone, for a sentence that names the file. Of a file that its rights close Node says only `EACCES: permission denied`, which
 * tells nobody what to do.
 */
export function reasonOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code !== 'EACCES' && code !== 'EPERM') return message;
  return 'permission denied: fix the file permissions, or run as a user with access';
}
