/** What `kubectl quorate restore` requests, and what it tells the user. Pure. */
import type { Moment } from '../../cli/moment.ts';
import { addressOf } from '../../operator/api/backup-destination.ts';
import { currentBackups } from '../../operator/api/backup-scope.ts';
import { isReplacingCluster, phaseOf } from '../../operator/api/phase.ts';
import type { RestoreRequest } from '../../operator/api/restore-request.ts';
import type { RestoreSource, RestoreStatus } from '../../operator/api/restore-status.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { describeClusters, readExistingBackups } from '../../operator/procedures/restore/existing-backups.ts';
import { describeFormer } from '../../operator/procedures/restore/former-cluster.ts';
import { findRestoreRefusal } from '../../operator/procedures/restore/refusal.ts';
import type { ClusterView } from '../../operator/view/cluster-view.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { conditionOf } from '../status/cluster-lines.ts';

export type Choice = {
  readonly to: Moment | 'latest';
  readonly clusterId?: string;
  readonly timeline?: number;
  readonly skipLastBackup?: true;
};

/** @throws UserError if no cluster is the obvious one to restore */
export function makeRequest(cluster: RaftCluster, choice: Choice, nowMs: number): RestoreRequest {
  const { to, clusterId, timeline, skipLastBackup = false } = choice;
  const { metadata, status } = cluster;
  requireDestination(cluster);
  if (to instanceof Date && to.getTime() > nowMs)
    throw new UserError(`${to.toISOString()} is in the future: pass an earlier time, or --to latest`, 2);
  const source: RestoreSource = {
    clusterID: clusterId ?? defaultClusterId(cluster),
    ...(timeline !== undefined && { timeline }),
    ...(to instanceof Date && { time: to.toISOString() }),
    ...(typeof to === 'number' && { revision: to }),
  };
  const requestedAt = new Date(nowMs).toISOString();
  return {
    uid: metadata.uid,
    replaces: status.clusterID ?? null,
    source,
    skipsLastBackup: skipLastBackup,
    requestedAt,
  };
}

export function requireDestination({ metadata, spec }: RaftCluster): void {
  if (spec.backup === undefined)
    throw new UserError(`RaftCluster ${metadata.name} has no backup destination: set spec.backup`);
}

function defaultClusterId(cluster: RaftCluster): string {
  const { clusterID, restore } = cluster.status;
  const current = clusterID ?? (restore?.step === 'Bootstrapping' ? restore.source?.clusterID : undefined);
  if (current !== undefined) return current;
  const found = readExistingBackups(cluster);
  if (found?.overlap) {
    throw new UserError(
      `several clusters of this name took backups during the same period; select one with --cluster-id: ${describeClusters(found)}`,
    );
  }
  const newest = found?.clusters[0];
  if (newest !== undefined) return newest.clusterID;
  throw new UserError(
    'the operator has found no backups of this RaftCluster: wait until it reports BackupsExist, or pass --cluster-id',
  );
}

/** Null if the restore may be requested. */
export function findRefusal(view: ClusterView, request: RestoreRequest): string | null {
  const { cluster, status, configuration, instances } = view;
  const { name, namespace } = cluster.metadata;
  const phase = phaseOf(status);
  if (isReplacingCluster(status) || (status.restore?.step === 'Bootstrapping' && phase !== 'New'))
    return `another restore is at the step ${status.restore?.step}: wait until it has finished`;
  const refusal = findRestoreRefusal(view, request);
  if (refusal !== null || phase === 'New' || configuration !== null || request.skipsLastBackup) return refusal;
  const survivor = instances.find(({ status: report }) => report?.state === 'Member')?.name;
  const rescue =
    survivor === undefined
      ? []
      : [
          `${survivor} still responds, and may have writes that no backup has. To keep them, do one of these first:`,
          status.quorumRecovery?.step === 'Offered'
            ? `  Recover the quorum: set spec.quorumRecovery.acknowledge to ${status.quorumRecovery.nonce}`
            : '  Recover the quorum, once the Degraded condition offers it',
          `  Save its data: kubectl quorate snapshot save ${name}.snapshot ${name} -n ${namespace} --serializable`,
        ];
  return [
    'the cluster has no quorum, so the operator can take no last backup, and the restore could not be undone.',
    ...rescue,
    'To restore anyway, pass --skip-last-backup',
  ].join('\n');
}

/** The target, and what the restore discards. */
export function describeRequest(view: ClusterView, request: RestoreRequest): readonly string[] {
  const { cluster, spec } = view;
  const { source, replaces, skipsLastBackup } = request;
  const lines = [
    `Restore ${cluster.metadata.name} to ${describeSource(cluster, source)}.`,
    `  Backups: cluster ${source.clusterID}${source.timeline === undefined ? '' : `, timeline ${source.timeline}`}, in ${addressOf(spec.backup!.destination)}`,
  ];
  if (replaces === null) return lines;
  const { revision } = describeFormer(view, {});
  const lost = source.clusterID === replaces ? 'every later write' : `all data of cluster ${replaces}`;
  return [
    ...lines,
    `  Discards: ${lost}${revision === 0 ? '' : `, up to revision ${revision} so far`}, and the history of all keys`,
    skipsLastBackup
      ? '  Undo: only if a last backup succeeds; otherwise, writes that no backup has are lost'
      : '  Undo: possible, because the operator stops the writes and takes a last backup first',
    "The members' volumes are deleted, and the cluster is unavailable until the new members have started.",
    'Once writes stop, leases cannot be renewed, so locks may be lost even if the restore fails.',
    'Its standbys, if it has any, must be recreated.',
  ];
}

export function describeSource(cluster: RaftCluster, { clusterID, time, revision }: RestoreSource): string {
  if (time !== undefined) return `the state at ${time}`;
  if (revision !== undefined) return `revision ${revision}`;
  const { status } = cluster;
  const until =
    clusterID === status.clusterID
      ? currentBackups(cluster).restorableUntil
      : readExistingBackups(cluster)?.clusters.find((one) => one.clusterID === clusterID)?.until;
  return `the latest state in its backups${until === undefined ? '' : `, which reach at least ${until}`}`;
}

export function describeStep({ step, target, former, message }: RestoreStatus): string {
  switch (step) {
    case 'Verifying':
      return 'Restoring and verifying the target. The cluster is unchanged so far.';
    case 'Fencing':
      return `Verified revision ${target?.revision}, as of ${target?.asOf}. Client writes stop once the last backup can start.`;
    case 'BackingUp':
      return `Taking the last backup, ${former?.lastBackup}, at revision ${former?.revision}.`;
    case 'Stopping':
      return former?.lastBackup !== undefined
        ? 'Stopping the members.'
        : `Stopping the members without a last backup${message === undefined ? '' : `: ${message}`}`;
    case 'Deleting':
      return 'Deleting the volumes. The restore can no longer be withdrawn.';
    case 'Bootstrapping':
      return 'Starting the restored cluster.';
    case 'Done':
      return 'The restored cluster serves.';
    case 'Failed':
      return `the cluster was not restored, and keeps its data: ${message}`;
  }
}

/** What the current step waits for. */
export function listWaits({ status: { plan, restore } }: RaftCluster): readonly string[] {
  return plan?.action !== 'Wait' || restore?.step === 'Done'
    ? []
    : plan.blockers.map((blocker) => `  Waiting: ${blocker}`);
}

/** Why the restored cluster does not start; null while it may. */
export function findStall(cluster: RaftCluster): string | null {
  const { restore, plan } = cluster.status;
  // The write that starts the step still has the conditions of the previous state, such as those of an earlier target.
  if (restore?.step !== 'Bootstrapping' || plan?.action === 'Record') return null;
  const stalled = conditionOf(cluster, 'Stalled');
  return stalled?.status === 'True' ? stalled.message : null;
}

/** The arguments that return to the state before the restore; null unless a last backup has that state. */
export function undoArguments({ step, former }: RestoreStatus): string | null {
  const isBackedUp = former?.lastBackup !== undefined && ['Deleting', 'Bootstrapping', 'Done'].includes(step);
  return isBackedUp ? `--cluster-id ${former.clusterID} --to ${former.revision}` : null;
}
