/** The entries of an archive, in the same order whatever the order in which they were found. */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';

export type ArchiveEntry = {
  /** Path in the archive, with slashes, and without one at either end. */
  readonly path: string;
  readonly content: { readonly copyOf: string } | { readonly text: string } | 'Folder';
  /** Permissions; 0o644 when absent, 0o755 for folders. */
  readonly mode?: number;
  /** Number of the user and of the group; 0 when absent. */
  readonly owner?: number;
};

/**
 * Every file below a folder. Of its permissions only the one to run it is kept: the others come from whoever unpacked
 * it.
 *
 * @param isWanted is given the path below `directory`; a folder that is not wanted is not looked into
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

/** The entries sorted, and with each folder that only the files in it speak of. */
export function completed(entries: readonly ArchiveEntry[]): readonly ArchiveEntry[] {
  const byPath = new Map<string, ArchiveEntry>();
  for (const entry of entries) {
    if (byPath.has(entry.path)) throw new Error(`${entry.path} is in the archive twice`);
    byPath.set(entry.path, entry);
  }
  for (const entry of entries) {
    for (let directory = path.posix.dirname(entry.path); directory !== '.'; directory = path.posix.dirname(directory)) {
      if (!byPath.has(directory)) byPath.set(directory, { path: directory, content: 'Folder' });
    }
  }
  return [...byPath.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}
