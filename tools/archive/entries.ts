/** Lists the entries of an archive in a deterministic order. */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';

export type ArchiveEntry = {
  /** The path in the archive, separated by slashes, with no leading or trailing slash. */
  readonly path: string;
  readonly content:
    | { readonly copyOf: string }
    | { readonly text: string }
    | { readonly bytes: Buffer }
    | { readonly linkTo: string }
    | 'Folder';
  /** The permissions. Defaults to 0o644 for files and 0o755 for directories. */
  readonly mode?: number;
  /** The user and group ID. Defaults to 0. */
  readonly owner?: number;
};

/**
 * Lists every file below a directory. Of the permissions, only the executable bit is kept, because the others depend on
 * the umask of the user who unpacked the file.
 * @param isWanted receives the path relative to `directory`; unwanted directories are not traversed
 */
export function filesBelow(
  directory: string,
  prefix: string,
  isWanted: (path: string) => boolean = () => true,
): readonly ArchiveEntry[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((found) => {
    const copyOf = path.join(directory, found.name);
    if (!isWanted(found.name)) return [];
    if (found.isDirectory()) {
      return filesBelow(copyOf, `${prefix}/${found.name}`, (below) => isWanted(`${found.name}/${below}`));
    }
    const mode = (statSync(copyOf).mode & 0o100) === 0 ? 0o644 : 0o755;
    return [{ path: `${prefix}/${found.name}`, content: { copyOf }, mode }];
  });
}

/** Sorts the entries and adds any missing parent directories. */
export function completed(entries: readonly ArchiveEntry[]): readonly ArchiveEntry[] {
  const byPath = new Map<string, ArchiveEntry>();
  for (const entry of entries) {
    if (byPath.has(entry.path)) throw new Error(`${entry.path}: duplicate path in the archive`);
    byPath.set(entry.path, entry);
  }
  for (const entry of entries) {
    for (let directory = path.posix.dirname(entry.path); directory !== '.'; directory = path.posix.dirname(directory)) {
      if (!byPath.has(directory)) byPath.set(directory, { path: directory, content: 'Folder' });
    }
  }
  return [...byPath.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}
