/** `quorate backup run` */

import { writeFile } from 'node:fs/promises';
import { Catalog } from '../../backup/catalog/catalog.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { pruneBackups } from '../../backup/snapshots/prune.ts';
import { reportOf } from '../../backup/snapshots/report.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { Progress, printJson } from '../terminal/output.ts';
import { formatBytes } from '../terminal/table.ts';
import { awaitFence } from './await-fence.ts';
import type { BackupOptions } from './options.ts';
import { prepareBackup } from './prepare-backup.ts';

export type RunOptions = BackupOptions & {
  keep?: number;
  reportFile?: string;
  /** The IDs of backups that `keep` neither counts nor prunes. */
  pinned?: readonly string[];
  /** Backups whose absence the report names, as `CLUSTER_ID/ID`. */
  expected?: readonly string[];
  /** How long to wait for the fence of a restore, in seconds. */
  awaitFence?: number;
};

/** Stands for the new backup in `pinned`. */
const NEW = 'new';

export async function run(options: RunOptions): Promise<void> {
  const { client, destination, take } = await prepareBackup(options);
  const progress = new Progress();
  if (options.awaitFence !== undefined) {
    progress.show('waiting for the operator to stop client writes');
    await awaitFence(client, options.awaitFence * 1000);
  }
  const record = await take((step) => progress.show(step));
  const { id, proof, stored_bytes } = record;
  progress.done(
    proof.kind === 'compared'
      ? `backup ${id}, ${formatBytes(stored_bytes)}: verified, and matches a quorum of the members`
      : `backup ${id}, ${formatBytes(stored_bytes)}: verified, but not compared with the members: ${proof.reason}`,
  );
  if (record.timeline > 1) progress.done(`the backup is on timeline ${record.timeline}`);
  const catalog = new Catalog(destination, record.cluster_id);
  const problem = await removeOld(catalog, options, record);
  const { reportFile, expected } = options;
  if (reportFile !== undefined)
    await writeFile(reportFile, JSON.stringify(await reportOf(catalog, record, problem, expected)));
  if (options.json) printJson(problem === null ? record : { ...record, prune_problem: problem });
  if (problem === null) return;
  const message = `backup ${id} is valid, but old backups cannot be removed: ${problem}`;
  // The report carries the problem instead, because a Job would repeat the whole backup after a failure.
  if (reportFile !== undefined) return progress.done(message, 'warn');
  throw new UserError(`${message}. If the destination forbids deletes, omit --keep`);
}

/** Prunes old backups, and returns the error message if that fails. */
async function removeOld(
  catalog: Catalog,
  { keep, pinned = [] }: RunOptions,
  own: BackupRecord,
): Promise<string | null> {
  if (keep === undefined) return null;
  return pruneBackups(catalog, { keep, pinned: new Set(pinned.map((id) => (id === NEW ? own.id : id))) }, own).then(
    () => null,
    (error: Error) => error.message,
  );
}
