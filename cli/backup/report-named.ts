/** `quorate backup list`, as the operator runs it before it bootstraps a cluster. */
import { writeFile } from 'node:fs/promises';
import { summarizeNamed } from '../../backup/catalog/named-backups.ts';
import type { BackupRecord } from '../../backup/catalog/record.ts';
import { allRecords, readTimelines } from '../../backup/timelines/timelines.ts';
import { catalogs, warn } from './catalogs.ts';
import type { StoredOptions } from './options.ts';
import { noRetries } from './retry-policies.ts';

/** It does not retry, because the operator can show the cause of a failure only after the command has exited. */
export async function reportNamed(options: StoredOptions, raftCluster: string, reportFile: string): Promise<void> {
  const named: (readonly BackupRecord[])[] = [];
  for (const catalog of await catalogs(options, noRetries)) {
    const records = allRecords(await readTimelines(catalog, warn));
    named.push(records.filter(({ raft_cluster }) => raft_cluster === raftCluster));
  }
  await writeFile(reportFile, JSON.stringify(summarizeNamed(named.flat())));
}
