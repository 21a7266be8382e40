/** `quorate backup run` */

import { writeFile } from 'node:fs/promises';
import { Catalog } from '../../backup/catalog/catalog.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { pruneBackups } from '../../backup/snapshots/prune.ts';
import { reportOf } from '../../backup/snapshots/report.ts';
import { Progress, printJson } from '../terminal/output.ts';
import { formatBytes } from '../terminal/table.ts';
import type { BackupOptions } from './options.ts';
import { prepareBackup } from './prepare-backup.ts';

export type RunOptions = BackupOptions & { keep?: number; reportFile?: string };

export async function run(options: RunOptions): Promise<void> {
  const { destination, take } = await prepareBackup(options);
  const progress = new Progress();
  const record = await take((step) => progress.show(step));
  const { id, proof, stored_bytes } = record;
  progress.done(
    proof.kind === 'compared'
      ? `backup ${id}, ${formatBytes(stored_bytes)}: verified, and matches a quorum of the members`
      : `backup ${id}, ${formatBytes(stored_bytes)}: verified, but not compared with the members: ${proof.reason}`,
  );
  if (record.timeline > 1) progress.done(`the backup is on timeline ${record.timeline}`);
  const catalog = new Catalog(destination, record.cluster_id);
  const report = await reportOf(catalog, record, await removeOld(catalog, options.keep, record));
  if (report.prune_problem !== undefined) progress.done(`cannot remove old backups: ${report.prune_problem}`, 'warn');
  if (options.reportFile !== undefined) await writeFile(options.reportFile, JSON.stringify(report));
  if (options.json) printJson(record);
}

/**
 * Prunes old backups and returns the error message if that fails. The new backup is still valid, and the destination
 * may forbid deletes on purpose.
 */
async function removeOld(catalog: Catalog, keep: number | undefined, own: BackupRecord): Promise<string | null> {
  if (keep === undefined) return null;
  return pruneBackups(catalog, keep, own).then(
    () => null,
    (error: Error) => error.message,
  );
}
