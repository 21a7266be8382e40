/**
 * Finds paths that are not what their user meant. A shell takes away quotes and fills in `~` and variables; an env
 * file, a YAML file or `--flag=~/x` does not. Such a path, taken as it is, lies below the working directory: in a
 * container, not on the volume.
 */

/** What is wrong with the path, in words that follow it in a sentence; null when nothing is. */
export function unexpandedPathProblem(path: string): string | null {
  if (/^["'\u2018-\u201f]|["'\u2018-\u201f]$/.test(path))
    return 'has quotes, which would be part of the path: leave them out';
  if (path.startsWith('~')) return "begins with '~', which nothing has filled in here: write the whole path";
  if (/\$[A-Za-z_{(]/.test(path)) return 'has a variable, which nothing has filled in here: write the whole path';
  if (/\{\{.*\}\}/.test(path)) return 'has a template, which paths cannot have: write the whole path';
  if (/^[a-z]+:\/\//i.test(path)) return 'is a URL: write a path';
  return null;
}
