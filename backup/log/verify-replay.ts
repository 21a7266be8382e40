/** Checks the archived log: played into a backup, it has to come to the keys of the next one. */
import type { Catalog } from '../catalog/catalog.ts';
import type { BackupRecord } from '../catalog/record.ts';
import { BackupError } from '../error.ts';
import { stateOf } from '../snapshots/read-back.ts';
import { readBackup } from '../snapshots/read-snapshot.ts';
import { withStore } from '../snapshots/scratch-store.ts';
import { ArchivedLog } from './archived-log.ts';
import { replay } from './replay.ts';

/**
 * Resolves with the backup that the log was played into.
 *
 * @param keysHash of the keys that `record` holds
 * @param scratchDirectory does not exist; its disk has room for the whole store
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
      `there is no backup before ${record.id} to play the log into: take another one after the next write, then this can be checked`,
    );
  }
  const archive = new ArchivedLog(catalog);
  if ((await archive.lastAfter(earlier.index)) < record.index) {
    const why = (await archive.hasGapAfter(earlier.index))
      ? 'it has a gap there'
      : 'it does not reach so far; while quorate backup follow runs, it does some seconds later';
    throw new BackupError(`the archived log does not lead from ${earlier.id} to ${record.id}: ${why}`);
  }
  const replayed = await withStore(scratchDirectory, readBackup(catalog, earlier), async (engine) => {
    await replay(engine, archive, { place: { index: record.index, timeMs: 0 } });
    return stateOf(engine);
  });
  if (replayed.revision === record.revision && replayed.keysHash === keysHash) return earlier;
  throw new BackupError(`the archived log leads from ${earlier.id} to other keys than those of ${record.id}`);
}
