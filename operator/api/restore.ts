/** Tells where the snapshot that a cluster is formed from lies in the pods of its founders. */
import type { RaftCluster } from './types.ts';

export type Restore = NonNullable<NonNullable<RaftCluster['spec']['bootstrap']>['restore']>;
export type ArchiveToRestore = NonNullable<Restore['archive']>;

export const restoreDirectory = '/restore';
/** The path of a snapshot that was fetched from a URL, or converted from a volume. */
export const fetchedSnapshot: string = `${restoreDirectory}/snapshot`;

/** The container that fetches it, by `quorate snapshot fetch URL`. */
export const fetchContainer = 'quorate-restore';

/** The field `snapshot_path` of the founding record; null for a cluster that begins empty. */
export function snapshotPath(cluster: RaftCluster): string | null {
  const restore = cluster.spec.bootstrap?.restore;
  if (restore?.volume !== undefined && restore.goOn !== true) return `${restoreDirectory}/${restore.volume.path}`;
  return restore === undefined ? null : fetchedSnapshot;
}

/**
 * The snapshot that founders take, as an annotation of their pods names it; null for a cluster that begins empty.
 *
 * @param restoredUrl where an archive was restored to
 */
export function snapshotSource({ spec }: Pick<RaftCluster, 'spec'>, restoredUrl: string | null): string | null {
  const restore = spec.bootstrap?.restore;
  if (restore === undefined) return null;
  return restore.volume === undefined
    ? (restore.url ?? restoredUrl)
    : `${restore.volume.claimName}/${restore.volume.path}`;
}

/** The archive to begin with; null once the cluster has formed, and for one that begins otherwise. */
export function archiveToRestore({ spec, status }: Pick<RaftCluster, 'spec' | 'status'>): ArchiveToRestore | null {
  return status.hasFormed === true ? null : (spec.bootstrap?.restore?.archive ?? null);
}

/** Names an archive in the annotation of the pod that restores it: one for an archive that was corrected since does not count. */
export function archiveText(archive: ArchiveToRestore): string {
  return JSON.stringify(archive);
}

/** Whether founders would have nothing to begin with before the archive is restored. Those that are written down have it. */
export function needsArchive(cluster: Pick<RaftCluster, 'spec' | 'status'>): boolean {
  return archiveToRestore(cluster) !== null && cluster.status.founding === undefined;
}
