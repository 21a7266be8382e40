/**
 * `status.backup` describes one cluster ID in one destination: its scope. A restore, a quorum recovery or a new
 * destination starts another scope, in which earlier backups restore nothing.
 */
import { hash } from 'node:crypto';
import { addressOf } from './backup-destination.ts';
import type { BackupStatus, RaftCluster } from './types.ts';

type Cluster = Pick<RaftCluster, 'spec' | 'status'>;

export type BackupScope = NonNullable<BackupStatus['scope']>;

/** The part of `status.backup` that still holds. A summary without a scope holds until the first change. */
export function currentBackups(cluster: Cluster): BackupStatus & { readonly scope: BackupScope } {
  const id = scopeId(cluster);
  // Setting spec.backup is a change too: any run that exists may be from another destination.
  if (cluster.status.backup === undefined) return { scope: { id, changes: 1 } };
  const { scope = { id, changes: 0 }, ...summary } = cluster.status.backup;
  if (scope.id === id) return { ...summary, scope };
  return { scope: { id, changes: scope.changes + 1, earlierRevision: highestBackedUpRevision(cluster) } };
}

/** Marks the runs of a scope. It differs after a return to an earlier destination, whose backups are outdated. */
export function stampOf({ id, changes }: BackupScope): string {
  return `${id}/${changes}`;
}

/** In any scope; 0 without a backup. */
export function highestBackedUpRevision({ status: { backup } }: Cluster): number {
  return Math.max(backup?.lastProved?.revision ?? 0, backup?.scope?.earlierRevision ?? 0);
}

/** Other credentials lead to the same backups, so only the place counts. */
function scopeId({ spec, status }: Cluster): string {
  const destination = spec.backup?.destination;
  const { s3, azure } = destination ?? {};
  const place = [destination && addressOf(destination), s3?.endpoint, azure?.account, azure?.endpoint];
  return `${status.clusterID ?? 'none'}/${hash('sha256', JSON.stringify(place)).slice(0, 16)}`;
}
