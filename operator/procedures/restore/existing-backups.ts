/**
 * Keeps a new RaftCluster from bootstrapping beside the backups of a lost one with its name. GitOps applies the same
 * manifest after a disaster, and an empty cluster would look healthy to applications.
 */
import { locationDigest } from '../../api/backup.ts';
import { addressOf } from '../../api/backup-destination.ts';
import { annotations } from '../../api/names.ts';
import { phaseOf } from '../../api/phase.ts';
import type { BackupCheckStatus } from '../../api/restore-status.ts';
import type { RaftCluster } from '../../api/types.ts';
import { type ClusterView, type Instance, instancesOf, isEmpty } from '../../view/cluster-view.ts';

export type BackupsVerdict =
  | { readonly kind: 'Bootstrap' }
  /** The destination has not been read yet. */
  | { readonly kind: 'Unknown' }
  | { readonly kind: 'Restore'; readonly clusterID: string }
  /** `advice` names the backups and the ways forward. */
  | { readonly kind: 'Stop'; readonly advice: string };

export function assessExistingBackups(view: ClusterView): BackupsVerdict {
  const { cluster, spec, status, observed } = view;
  const { backup, bootstrap } = spec;
  const isExempt =
    phaseOf(status) !== 'New' ||
    status.restore?.step === 'Bootstrapping' ||
    spec.replicas === 0 ||
    (bootstrap !== undefined && bootstrap.restore === undefined) ||
    instancesOf(view, 'Voters').some((one) => one.ordinal < spec.replicas && mayHoldData(one));
  if (backup === undefined || backup.ifBackupsExist === 'Ignore' || isExempt) return { kind: 'Bootstrap' };
  const found = readExistingBackups(cluster);
  if (found === null) return { kind: observed.backupCheck === undefined ? 'Bootstrap' : 'Unknown' };
  const [newest] = found.clusters;
  // A RaftCluster that has had data never follows its spec.bootstrap again.
  const hadData = isRestoredWithoutClaims(view);
  if (newest === undefined || (!hadData && restoresNewest(cluster, found))) return { kind: 'Bootstrap' };
  if (backup.ifBackupsExist === 'Restore' && !found.overlap) return { kind: 'Restore', clusterID: newest.clusterID };
  const { namespace, name } = cluster.metadata;
  const command = `kubectl quorate restore ${name} -n ${namespace}`;
  const toRestore = found.overlap
    ? `Several clusters of this name took backups during the same period: ${describeClusters(found)}. To restore one, run ${command} --cluster-id ID`
    : `To restore it, run ${command}, or set spec.backup.ifBackupsExist to Restore`;
  const advice =
    `the destination ${addressOf(backup.destination)} has backups of ${namespace}/${name}. The newest is of cluster ${newest.clusterID}, ` +
    `from ${newest.until}. ${toRestore}. To bootstrap without these backups, set spec.backup.ifBackupsExist to Ignore` +
    (hadData
      ? `, and remove the annotation ${annotations.bootstrapped}. To use its volumes instead, restore them`
      : '');
  return { kind: 'Stop', advice };
}

/** Whether a tool such as Velero has recreated the RaftCluster, but none of its claims. */
export function isRestoredWithoutClaims({ observed, instances }: ClusterView): boolean {
  return observed.origin.kind === 'Restored' && instances.every(({ volume }) => volume === null);
}

/** Null unless the status has the result for the spec's destination. */
export function readExistingBackups({ spec: { backup }, status }: RaftCluster): BackupCheckStatus | null {
  const found = status.existingBackups;
  return backup !== undefined && found?.location === locationDigest(backup) ? found : null;
}

export function describeClusters({ clusters }: BackupCheckStatus): string {
  return clusters.map(({ clusterID, from, until }) => `${clusterID} (${from} to ${until})`).join(', ');
}

/**
 * Only a member can tell what a volume holds. The bootstrap waits until each initial member reports an empty one, so the
 * check still precedes it. It waits for no other volume.
 */
function mayHoldData(instance: Instance): boolean {
  const { volume } = instance;
  return volume !== null && !volume.isTerminating && !volume.isReleased && !volume.isBlank && !isEmpty(instance);
}

/** Without a cluster ID, the restore of an archive fails unless the destination has only one cluster. */
function restoresNewest({ spec }: RaftCluster, { clusters }: BackupCheckStatus): boolean {
  const archive = spec.bootstrap?.restore?.archive;
  if (archive?.clusterId !== undefined) return archive.clusterId === clusters[0]?.clusterID;
  const { destination, ifBackupsExist } = spec.backup!;
  if (archive === undefined || clusters.length > 1 || addressOf(archive.destination) !== addressOf(destination))
    return false;
  // `Restore` selects the same latest state, and succeeds even if the destination also has a cluster of another name.
  return ifBackupsExist !== 'Restore' || (archive.time ?? archive.revision ?? archive.timeline) !== undefined;
}
