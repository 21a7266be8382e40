/** `quorate backup verify` */

import { join } from 'node:path';
import { newestOf, withId } from '../../backup/catalog/choose.ts';
import { findNewer } from '../../backup/catalog/unreadable-backup.ts';
import { BackupError } from '../../backup/error.ts';
import { verifyReplay } from '../../backup/log/verify-replay.ts';
import { readBack } from '../../backup/snapshots/read-back.ts';
import { readBackup } from '../../backup/snapshots/read-snapshot.ts';
import { selectTimeline } from '../../backup/timelines/select.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { timelinesOf } from './catalogs.ts';
import type { TimelineOptions } from './options.ts';
import { inScratchDirectory } from './scratch-directory.ts';

export type VerifyOptions = TimelineOptions & { replay?: true };

/** @param id the ID of the backup to verify; undefined for the newest backup */
export async function verify(id: string | undefined, options: VerifyOptions): Promise<void> {
  const { catalog, records, unreadable } = selectTimeline(await timelinesOf(options), { ...options, id });
  const record = id === undefined ? newestOf(records) : withId(records, id);
  const state = { revision: record.revision, asOfMs: Date.parse(record.taken_at) };
  const newest = id === undefined ? findNewer(unreadable, state).at(-1) : undefined;
  if (newest !== undefined) {
    throw new BackupError(
      `cannot verify the newest backup, ${newest.id}: ${newest.error.message}. To verify an older one, pass its ID, such as ${record.id}`,
    );
  }
  const { snapshot, earlier } = await inScratchDirectory(async (directory) => {
    const { snapshot, keysHash } = await readBack(readBackup(catalog, record), join(directory, 'store'));
    const replayed = options.replay && verifyReplay(catalog, records, record, keysHash, join(directory, 'replayed'));
    return { snapshot, earlier: await replayed };
  });
  if (options.json) return printJson({ ...record, rows: snapshot.rowCount, replayed_from: earlier?.id });
  printLines([
    `${record.id} is intact: revision ${record.revision}, ${snapshot.rowCount} rows`,
    ...(earlier === undefined ? [] : [`replaying the archived log onto ${earlier.id} produces the same keys`]),
  ]);
}
