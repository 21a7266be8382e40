/** `quorate backup list`, as the operator runs it before it bootstraps a cluster. */
import { writeFile } from 'node:fs/promises';
import { findDoubtful, summarizeNamed } from '../../backup/catalog/named-backups.ts';
import { BackupError } from '../../backup/error.ts';
import { allRecords, readTimelines } from '../../backup/timelines/timelines.ts';
import { catalogs, warn } from './catalogs.ts';
import type { StoredOptions } from './options.ts';
import { noRetries } from './retry-policies.ts';

/** It does not retry, because the operator can show the cause of a failure only after the command has exited. */
export async function reportNamed(options: StoredOptions, raftCluster: string, reportFile: string): Promise<void> {
  const clusters = [];
  for (const catalog of await catalogs(options, noRetries)) {
    const timelines = await readTimelines(catalog, warn);
    clusters.push({ records: allRecords(timelines), unreadable: timelines.flatMap(({ unreadable }) => unreadable) });
  }
  const [doubtful, ...others] = findDoubtful(clusters, raftCluster);
  if (doubtful !== undefined) {
    const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
    throw new BackupError(
      `an unreadable record${more} may be the newest backup of ${raftCluster}: ${doubtful.error.message}. The check ` +
        'repeats automatically. If the record belongs to another cluster, give this one its own prefix. To bootstrap ' +
        'without the check, set spec.backup.ifBackupsExist to Ignore',
    );
  }
  const named = clusters.flatMap(({ records }) => records.filter(({ raft_cluster }) => raft_cluster === raftCluster));
  await writeFile(reportFile, JSON.stringify(summarizeNamed(named)));
}
