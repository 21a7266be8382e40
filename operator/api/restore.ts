/** Locates the bootstrap snapshot in the pods of the initial members. */

import { hash } from 'node:crypto';
import { backupAccountOf } from './backup.ts';
import { ownRestorer, restorer } from './names.ts';
import { isReplacingCluster, phaseOf } from './phase.ts';
import type { RestoreSource } from './restore-status.ts';
import type { RaftCluster } from './types.ts';

export type Restore = NonNullable<NonNullable<RaftCluster['spec']['bootstrap']>['restore']>;
export type ArchiveToRestore = NonNullable<Restore['archive']>;

export const restoreDirectory = '/restore';
/** The path of a snapshot that was fetched from a URL, or converted from a volume. */
export const fetchedSnapshot: string = `${restoreDirectory}/snapshot`;

/** The container that runs `quorate snapshot fetch URL`. */
export const fetchContainer = 'quorate-restore';

/** The `snapshot_path` that the initial members receive at bootstrap; null for a cluster that starts empty. */
export function snapshotPath(cluster: RaftCluster): string | null {
  const restore = cluster.spec.bootstrap?.restore;
  if (restore?.volume !== undefined && restore.goOn !== true) return `${restoreDirectory}/${restore.volume.path}`;
  return restore === undefined ? null : fetchedSnapshot;
}

/**
 * The source of the snapshot, as written in the pod annotation of the initial members; null for a cluster that starts
 * empty.
 *
 * @param restoredUrl the URL of the snapshot restored from an archive
 */
export function snapshotSource({ spec }: Pick<RaftCluster, 'spec'>, restoredUrl: string | null): string | null {
  const restore = spec.bootstrap?.restore;
  if (restore === undefined) return null;
  if (restore.url !== undefined) return urlDigest(restore.url);
  return restore.volume === undefined ? restoredUrl : `${restore.volume.claimName}/${restore.volume.path}`;
}

const DIGEST_PREFIX = 'url-';

/** Stands for a URL outside its Secret, because the URL may contain a password or a signature. */
export function urlDigest(url: string): string {
  return DIGEST_PREFIX + hash('sha256', url).slice(0, 16);
}

export function isUrlDigest(source: string): boolean {
  return source.startsWith(DIGEST_PREFIX) && !source.includes('/');
}

/**
 * The data of the Secret that passes the URL to the initial members; empty once nothing needs it. The key is the digest,
 * so a pod never receives another URL than the one that its annotation names.
 */
export function restoreUrlData({
  spec,
  status,
}: Pick<RaftCluster, 'spec' | 'status'>): Readonly<Record<string, string>> {
  const url = spec.bootstrap?.restore?.url;
  return url === undefined || status.hasFormed === true ? {} : { [urlDigest(url)]: url };
}

/** The backup archive that the restore pod must serve; null if there is none. */
export function archiveToRestore(cluster: RaftCluster): ArchiveToRestore | null {
  const { spec, status } = cluster;
  if (isReplacingCluster(status)) return ownArchive(cluster);
  return status.hasFormed === true ? null : (spec.bootstrap?.restore?.archive ?? null);
}

/** Whether the archive to restore is at the cluster's own destination, so that the restore pod is a backup pod. */
export function restoresOwnBackups({ status }: RaftCluster): boolean {
  return isReplacingCluster(status) || status.restore?.step === 'Bootstrapping';
}

/** The name of the restore pod's Deployment. */
export function restorerName(cluster: RaftCluster): string {
  return (restoresOwnBackups(cluster) ? ownRestorer : restorer)(cluster.metadata.name);
}

/**
 * The RaftCluster as the rules must see it. While it bootstraps from its own backups, they take the place of
 * `spec.bootstrap`, which describes only its first cluster. Authentication stays required if the former cluster had it.
 */
export function withRestoreApplied(cluster: RaftCluster): RaftCluster {
  const { restore } = cluster.status;
  if (restore?.step !== 'Bootstrapping') return cluster;
  const { bootstrap: _, ...spec } = cluster.spec;
  const archive = ownArchive(cluster);
  return {
    ...cluster,
    spec: {
      ...(restore.former?.hadAuthentication && { authentication: 'Enabled' }),
      ...spec,
      ...(archive && { bootstrap: { restore: { archive } } }),
    },
  };
}

/** A state at the cluster's own destination; by default, the one that its status selects. */
export function ownArchive(
  { metadata, spec: { backup }, status }: RaftCluster,
  source: RestoreSource | undefined = status.restore?.source,
): ArchiveToRestore | null {
  if (backup === undefined || source === undefined) return null;
  const { destination, encryptionSecretName } = backup;
  const { clusterID: clusterId, timeline, time, revision } = source;
  const serviceAccountName = backupAccountOf(metadata.name, backup);
  return { destination, encryptionSecretName, serviceAccountName, clusterId, timeline, time, revision };
}

/**
 * Identifies an archive in the annotation of the pod that restores it. The operator ignores a pod whose annotation does
 * not match the current spec.
 */
export function archiveText(archive: ArchiveToRestore): string {
  return JSON.stringify(archive);
}

/**
 * Whether bootstrap must wait for the archive restore. Once the initial members are recorded in the status, they
 * already have the snapshot.
 */
export function needsArchive({ spec, status }: Pick<RaftCluster, 'spec' | 'status'>): boolean {
  return phaseOf(status) === 'New' && spec.bootstrap?.restore?.archive !== undefined;
}
