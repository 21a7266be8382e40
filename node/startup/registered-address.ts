/** Finds the peer address that the cluster has registered for a member that has not started yet. */

import { logOptionsOf } from '../data-directory/data-directory.ts';
import { readDirectoryRecord } from '../data-directory/directory-record.ts';
import { DataDamaged, NewerFormat } from '../data-directory/errors.ts';
import { openLog } from '../data-directory/log/open-log.ts';
import type { StorageLog } from '../data-directory/log/segment-file.ts';
import { systemDisk } from '../data-directory/system-disk.ts';
import { resultRecord } from '../migration/import/records.ts';

/** Null if it is unknown. The caller holds the directory's lock. */
export async function registeredPeerAddress(
  directory: string,
  maxLogArchiveBytes: number | null,
  log: StorageLog,
): Promise<string | null> {
  try {
    const record = await readDirectoryRecord(systemDisk, directory);
    if (record === null || record.identity.grant.kind === 'None') return null;
    const { grant } = record.identity;
    const ownId = grant.kind === 'Joiner' ? grant.record.memberId : grant.memberId;
    const opened = await openLog(logOptionsOf({ disk: systemDisk, directory, maxLogArchiveBytes, log }, record));
    await opened.log.close();
    // A member that has joined an import has no membership until it receives a snapshot.
    const listed = opened.restored.configuration?.membership ?? (await resultRecord(directory).read());
    return listed?.members.find(({ id }) => id === ownId)?.peerAddress ?? null;
  } catch (error) {
    // The member reports these when it opens the directory.
    if (error instanceof DataDamaged || error instanceof NewerFormat) return null;
    throw error;
  }
}
