/**
 * Detects paths that were written for a shell. A shell removes quotes and expands `~` and variables, but an env file, a
 * YAML file or `--flag=~/x` does not. Used literally, such a path is relative to the working directory, which in a
 * container is not on the volume.
 */

/** Describes the problem as a phrase that follows the path in a sentence; null if there is none. */
export function unexpandedPathProblem(path: string): string | null {
  if (/^["'\u2018-\u201f]|["'\u2018-\u201f]$/.test(path))
    return 'has quotes, which would become part of the path: remove them';
  if (path.startsWith('~')) return "begins with '~', which is not expanded here: use the full path";
  if (/\$[A-Za-z_{(]/.test(path)) return 'contains a variable, which is not expanded here: use the full path';
  if (/\{\{.*\}\}/.test(path)) return 'contains a template, which paths do not support: use the full path';
  if (/^[a-z]+:\/\//i.test(path)) return 'is a URL: use a file system path';
  return null;
}
