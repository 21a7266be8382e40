/** Opens the catalogs of the clusters at a destination. */

import { Catalog, clustersAt } from '../../backup/catalog/catalog.ts';
import { openDestination } from '../../backup/destination/open.ts';
import type { RetryPolicy } from '../../backup/destination/types.ts';
import { readTimelines, type Timeline, timelineNumbers } from '../../backup/timelines/timelines.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { readKeys, type StoredOptions } from './options.ts';
import { retryForTenMinutes } from './retry-policies.ts';

export async function catalogs(
  options: StoredOptions,
  retryPolicy: RetryPolicy = retryForTenMinutes,
): Promise<readonly Catalog[]> {
  const { from, clusterId } = options;
  const destination = await openDestination(from, { ...options, retryPolicy });
  const keys = await readKeys(options);
  const ids = (await clustersAt(destination)).filter((id) => clusterId === undefined || id === clusterId);
  return ids.map((id) => new Catalog(destination, id, keys));
}

/** The catalog of the selected cluster, or of the only cluster at the destination. */
export async function onlyCatalog(options: StoredOptions): Promise<Catalog> {
  const [catalog, ...others] = await catalogs(options);
  if (catalog === undefined) {
    const { clusterId, ...anyCluster } = options;
    if (clusterId === undefined) throw new UserError(`no backups found in ${options.from}`);
    const found = await describe(await catalogs(anyCluster));
    const advice = found === '' ? '' : `; select one of these with --cluster-id, or clusterId on Kubernetes: ${found}`;
    throw new UserError(`no backups of cluster ${clusterId} found in ${options.from}${advice}`);
  }
  if (others.length === 0) return catalog;
  throw new UserError(
    `${options.from} contains backups of several clusters; select one with --cluster-id, or clusterId on ` +
      `Kubernetes: ${await describe([catalog, ...others])}`,
  );
}

export async function timelinesOf(options: StoredOptions): Promise<readonly Timeline[]> {
  return readTimelines(await onlyCatalog(options), warn);
}

/** Lists each cluster with the time of its last backup, newest first, to help the user choose after a restore. */
async function describe(clusters: readonly Catalog[]): Promise<string> {
  const found = await Promise.all(
    clusters.map(async (catalog) => ({ id: catalog.clusterId, lastMs: await lastBackupMs(catalog) })),
  );
  return found
    .sort((a, b) => b.lastMs - a.lastMs)
    .map(({ id, lastMs }) => `${id} (${lastMs === 0 ? 'no backup' : `last backup ${new Date(lastMs).toISOString()}`})`)
    .join(', ');
}

async function lastBackupMs(cluster: Catalog): Promise<number> {
  const times = await Promise.all(
    (await timelineNumbers(cluster)).map((number) => cluster.onTimeline(number).lastTakenAt()),
  );
  return Math.max(...times.map((time) => time?.getTime() ?? 0));
}

/** Reports an unreadable record on standard error, because a program may be reading standard output. */
export function warn({ message }: Error): void {
  process.stderr.write(`${message}\n`);
}
