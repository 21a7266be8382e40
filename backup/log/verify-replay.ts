/** Verifies the archived log. Replaying it onto one backup must produce the keys of the next backup. */

import { ArchivedLog } from '../catalog/archived-log.ts';
import type { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { BackupError } from '../error.ts';
import { stateOf } from '../snapshots/read-back.ts';
import { readBackup } from '../snapshots/read-snapshot.ts';
import { withStore } from '../snapshots/scratch-store.ts';
import { replay } from './replay.ts';

/**
 * Returns the backup that the log was replayed onto.
 * @param keysHash the hash of the keys in `record`
 * @param scratchDirectory a directory to create, with enough free space for the whole store
 * @throws BackupError
 */
export async function verifyReplay(
  catalog: Catalog,
  records: readonly BackupRecord[],
  record: BackupRecord,
  keysHash: string,
  scratchDirectory: string,
): Promise<BackupRecord> {
  const earlier = records.findLast(({ index }) => index < record.index);
  if (earlier === undefined) {
    throw new BackupError(
      `--replay needs a backup older than ${record.id}: take another backup after the next write, and verify that one`,
    );
  }
  const archive = new ArchivedLog(catalog);
  if ((await archive.lastAfter(earlier.index)) < record.index) {
    const why = (await archive.hasGapAfter(earlier.index))
      ? 'the archive has a gap between them'
      : 'the archive ends too early; if quorate backup follow is running, try again in a few seconds';
    throw new BackupError(`cannot replay the archived log from ${earlier.id} to ${record.id}: ${why}`);
  }
  const replayed = await withStore(scratchDirectory, readBackup(catalog, earlier), async (engine) => {
    await replay(engine, archive, { position: { index: record.index, timeMs: 0 } });
    return stateOf(engine);
  });
  if (replayed.revision === record.revision && replayed.keysHash === keysHash) return earlier;
  throw new BackupError(
    `replaying the archived log onto ${earlier.id} produces different keys than ${record.id}: the archive is damaged or mixes two histories. Do not restore to a point between these backups`,
  );
}
