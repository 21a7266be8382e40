/** Makes the data folders of a new cluster from a snapshot file, before any of its members runs. */
import { randomBytes } from 'node:crypto';
import { restoreDirectories } from '../server/snapshots/restore-data-directories.ts';
import { type DirectoryLock, lockDataDirectory } from '../storage/directory-lock.ts';
import type { SnapshotSummary } from '../storage/snapshot-chain.ts';
import { verifySnapshotFile } from '../storage/snapshot-file.ts';
import { systemDisk } from '../storage/system-disk.ts';
import type { DataDirectory } from '../storage/types.ts';

export type { SnapshotSummary };

export type RestoredMember = { readonly name: string; readonly peerAddress: string; readonly directory: string };

/**
 * Reads the whole file and checks every hash in it.
 *
 * @throws SnapshotDamaged, NewerFormat
 */
export function verifySnapshot(file: string): Promise<SnapshotSummary> {
  return verifySnapshotFile(systemDisk, file);
}

/**
 * Makes the folders of all members of a new cluster that begins with the snapshot's content. Its cluster id is new, and
 * its revisions go on above the old ones, so that no client takes one cluster for the other.
 *
 * @param file absolute path of the snapshot
 * @returns the cluster id
 * @throws GrantConflict when a folder holds a member already
 */
export async function restoreSnapshot(
  file: string,
  members: readonly RestoredMember[],
  onRestored: (member: RestoredMember) => void,
): Promise<string> {
  // RocksDB's binding is loaded only here, because verifying a file does not need it.
  const { openDirectory } = await import('../open-data-directory.ts');
  const opened: { readonly member: RestoredMember; readonly directory: DataDirectory; readonly lock: DirectoryLock }[] =
    [];
  try {
    for (const member of members) {
      const lock = await lockDataDirectory(member.directory);
      opened.push({ member, lock, directory: await openDirectory(member.directory, 0) });
    }
    const clusterId = randomBytes(8).toString('hex');
    await restoreDirectories(file, clusterId, opened, onRestored);
    return clusterId;
  } finally {
    for (const { directory, lock } of opened) {
      await directory.close();
      await lock.release();
    }
  }
}
