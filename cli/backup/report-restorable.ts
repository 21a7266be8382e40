/** `quorate backup list`, as `kubectl quorate restore --list` runs it. */
import { writeFile } from 'node:fs/promises';
import { findDoubtful, summarizeNamed } from '../../backup/catalog/named-backups.ts';
import { BackupError } from '../../backup/error.ts';
import { findLogWindow } from '../../backup/log/restorable-times.ts';
import { allRecords, readTimelines, type Timeline } from '../../backup/timelines/timelines.ts';
import { catalogs, warn } from './catalogs.ts';
import type { StoredOptions } from './options.ts';
import { retryBriefly } from './retry-policies.ts';

/** The report must fit into a container's termination message. */
const MAX_PROBLEM_LENGTH = 150;

export async function reportRestorable(options: StoredOptions, raftCluster: string, reportFile: string): Promise<void> {
  const named = new Map<string, readonly Timeline[]>();
  const stored = [];
  for (const catalog of await catalogs(options, retryBriefly)) {
    const timelines = await readTimelines(catalog, warn);
    const records = allRecords(timelines);
    stored.push({ records, unreadable: timelines.flatMap(({ unreadable }) => unreadable) });
    if (records.some(({ raft_cluster }) => raft_cluster === raftCluster)) named.set(catalog.clusterId, timelines);
  }
  const clusters = [];
  for (const span of summarizeNamed([...named.values()].flatMap(allRecords)).clusters)
    clusters.push({ ...span, ...(await describeLog(named.get(span.cluster_id)!.at(-1)!)) });
  const unreadable = findDoubtful(stored, raftCluster).length;
  await writeFile(reportFile, JSON.stringify({ clusters, omitted: named.size - clusters.length, unreadable }));
}

/** The log of an earlier cluster may need a key that was dropped, which must not hide the other clusters. */
async function describeLog(live: Timeline): Promise<object> {
  try {
    return { log: await findLogWindow(live) };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    return { log_problem: error.message.slice(-MAX_PROBLEM_LENGTH) };
  }
}
