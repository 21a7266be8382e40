/**
 * Finds paths that are not what their user meant. A shell takes away quotes and fills in `~` and variables; an env
 * file, a YAML file or `--flag=~/x` does not. Such a path, taken as it is, lies below the working directory: in a
 * container, not on the volume.
 */

/** What is wrong with the path, in words that follow it in a sentence; null when nothing is. */
export function unexpandedPathProblem(path: string): string | null {
  if (/^["'\u2018-\u201f]|["'\u2018-\u201f]$/.test(path))
    return 'has quotes, which would become part of the path: remove them';
  if (path.startsWith('~')) return "begins with '~', which is not expanded here: use the full path";
  if (/\$[A-Za-z_{(]/.test(path)) return 'contains a variable, which is not expanded here: use the full path';
  if (/\{\{.*\}\}/.test(path)) return 'contains a template, which paths do not support: use the full path';
  if (/^[a-z]+:\/\//i.test(path)) return 'is a URL: use a file system path';
  return null;
}
