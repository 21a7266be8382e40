/** Explains to a user why a file could not be opened. */

const PERMISSION_DENIED = 'permission denied: fix the file permissions, or run as a user with access';

/** Node's own messages for these codes repeat the path, and do not say what to do. */
const REASONS: Readonly<Record<string, string>> = {
  EACCES: PERMISSION_DENIED,
  EPERM: PERMISSION_DENIED,
  ENOENT: 'no such file or directory: check the path',
  ENOTDIR: 'a part of the path is not a directory: check the path',
  EISDIR: 'it is a directory: specify a file',
};

/** Returns only the reason, for use in a sentence that names the file. */
export function reasonOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return REASONS[code ?? ''] ?? message;
}
