/** Opens the catalogs of what is stored at a destination. */
import { Catalog, clustersAt } from '../../backup/catalog/catalog.ts';
import { openDestination } from '../../backup/destination/open.ts';
import { UserError } from '../user-error.ts';
import { readKeys, type StoredOptions } from './options.ts';
import { sittingOut } from './patience.ts';

export async function catalogs(options: StoredOptions): Promise<readonly Catalog[]> {
  const { from, clusterId } = options;
  const destination = await openDestination(from, { ...options, patience: sittingOut });
  const keys = await readKeys(options);
  const ids = (await clustersAt(destination)).filter((id) => clusterId === undefined || id === clusterId);
  return ids.map((id) => new Catalog(destination, id, keys));
}

/** The catalog of the cluster that is meant: the only one there is, or the one that was named. */
export async function onlyCatalog(options: StoredOptions): Promise<Catalog> {
  const [catalog, ...others] = await catalogs(options);
  if (catalog === undefined) {
    const ofWhom = options.clusterId === undefined ? '' : ` of cluster ${options.clusterId}`;
    throw new UserError(`no backups${ofWhom} found in ${options.from}`);
  }
  if (others.length === 0) return catalog;
  throw new UserError(
    `${options.from} contains backups of several clusters; select one with --cluster-id, or clusterId on ` +
      `Kubernetes: ${await describe([catalog, ...others])}`,
  );
}

/** Each cluster with the time of its last backup, the newest first: after a restore, that tells which one is meant. */
async function describe(clusters: readonly Catalog[]): Promise<string> {
  const found = await Promise.all(
    clusters.map(async (catalog) => ({ id: catalog.clusterId, lastMs: (await catalog.lastTakenAt())?.getTime() ?? 0 })),
  );
  return found
    .sort((a, b) => b.lastMs - a.lastMs)
    .map(({ id, lastMs }) => `${id} (${lastMs === 0 ? 'no backup' : `last backup ${new Date(lastMs).toISOString()}`})`)
    .join(', ');
}

/** Tells of a record that cannot be read: on standard error, because what is printed may be for a program. */
export function warn({ message }: Error): void {
  process.stderr.write(`${message}\n`);
}
