/** Creates a new cluster's data directories from a snapshot file, offline. */
import { randomBytes } from 'node:crypto';
import { type DirectoryLock, lockDataDirectory } from '../data-directory/directory-lock.ts';
import { verifySnapshotFile } from '../data-directory/snapshot-file.ts';
import type { SnapshotSummary } from '../data-directory/snapshot-format/snapshot-chain.ts';
import { systemDisk } from '../data-directory/system-disk.ts';
import type { DataDirectory } from '../data-directory/types.ts';
import { restoreDirectories } from '../server/snapshots/restore-data-directories.ts';

export type { SnapshotSummary };

export type RestoredMember = { readonly name: string; readonly peerAddress: string; readonly directory: string };

/**
 * Reads the whole file and verifies all of its hashes.
 *
 * @throws SnapshotDamaged, NewerFormat
 */
export function verifySnapshot(file: string): Promise<SnapshotSummary> {
  return verifySnapshotFile(systemDisk, file);
}

/**
 * Creates the data directories of all members of a new cluster from a snapshot. The cluster gets a new ID and higher
 * revisions than the old one, so that clients cannot confuse the two.
 *
 * @param file absolute path of the snapshot
 * @returns the cluster ID
 * @throws GrantConflict if a data directory already belongs to a member
 */
export async function restoreSnapshot(
  file: string,
  members: readonly RestoredMember[],
  onRestored: (member: RestoredMember) => void,
): Promise<string> {
  // Load the RocksDB binding lazily, because verifying a file does not need it.
  const { openDirectory } = await import('../bootstrap/open-data-directory.ts');
  const opened: { readonly member: RestoredMember; readonly directory: DataDirectory; readonly lock: DirectoryLock }[] =
    [];
  try {
    for (const member of members) {
      const lock = await lockDataDirectory(member.directory);
      opened.push({ member, lock, directory: await openDirectory(member.directory, 0) });
    }
    const clusterId = randomBytes(8).toString('hex');
    await restoreDirectories(file, { clusterId, restoredAtMs: Date.now() }, opened, onRestored);
    return clusterId;
  } finally {
    for (const { directory, lock } of opened) {
      await directory.close();
      await lock.release();
    }
  }
}
