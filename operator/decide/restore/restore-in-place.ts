/**
 * Replaces a cluster with a state from its own backups. Each step starts with a write to `status.restore`:
 * 1. `Verifying`: the restore pod restores and verifies the target, while the cluster serves.
 * 2. `Fencing`: client writes stop.
 * 3. `BackingUp`: the backup controller takes a last backup, so the restore can be undone.
 * 4. `Stopping`: all members stop. Up to here, the restore can fail or be withdrawn.
 * 5. `Deleting`: the StatefulSets and claims are deleted, and then the status forgets the cluster.
 * 6. `Bootstrapping`: the usual rules bootstrap a new cluster from the restore pod.
 */
import { setName } from '../../api/names.ts';
import type { RestoreStatus } from '../../api/restore-status.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { findPendingAuthentication } from '../lifecycle/authentication.ts';
import { scaleBoth, sizesToResume } from '../lifecycle/hibernate.ts';
import { action, externalBlocker, LATER_MS, type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';
import { type ClusterView, isConfigured, ref, reportOfLeader, setNames } from '../view/cluster-view.ts';
import { isFencedForRestore, raiseFence } from './fence.ts';
import { describeFormer } from './former-cluster.ts';
import { enterStep, failRestore } from './steps.ts';

/** The status fields that describe the deleted cluster. */
const FORGOTTEN: Partial<RaftClusterStatus> = Object.fromEntries(
  (
    [
      'clusterID',
      'hasFormed',
      'founding',
      'restored',
      'members',
      'dataFormat',
      'hibernation',
      'rollout',
      'replacing',
      'leaving',
      'lastMove',
      'quorumRecovery',
      'dataMismatch',
      'volumeGrowth',
    ] satisfies (keyof RaftClusterStatus)[]
  ).map((field) => [field, undefined]),
);

export const restoreInPlace: Rule = (view) => {
  const { restore } = view.status;
  switch (restore?.step) {
    case undefined:
    case 'Done':
    case 'Failed':
      return skip;
    case 'Verifying':
      return verifyTarget(view, restore);
    case 'Fencing':
      return pinTarget(view, restore) ?? stopWrites(view, restore);
    case 'BackingUp':
      return pinTarget(view, restore) ?? awaitLastBackup(view, restore);
    case 'Stopping':
      return pinTarget(view, restore) ?? stopMembers(view, restore);
    case 'Deleting':
      return pinTarget(view, restore) ?? deleteCluster(view, restore);
    case 'Bootstrapping':
      return view.status.hasFormed ? finish(view, restore) : (pinTarget(view, restore) ?? requireDestination(view));
  }
};

/** Lets later rules run, because a large restore takes long, and the cluster must be healed meanwhile. */
function verifyTarget(view: ClusterView, restore: RestoreStatus): Outcome {
  const { restorer, runningBackup } = view.observed;
  if (restorer?.kind === 'Serving' && restorer.state !== undefined) {
    const { state: target } = restorer;
    const verified = `Verified revision ${target.revision}, as of ${target.asOf}`;
    if (restore.former?.lastBackup === undefined)
      return beginStopping(view, { ...restore, target }, `${verified}; stopping the members without a last backup`);
    // Backups run one at a time, and clients could not write while the last one waits for its turn.
    if (runningBackup !== undefined)
      return externalBlocker(`the restore continues when RaftBackup ${runningBackup} ends or is deleted`, LATER_MS);
    return enterStep(view, 'Fencing', { ...restore, target }, `${verified}; stopping client writes`);
  }
  if (restorer?.kind === 'Failed' && restorer.hasExited) return failRestore(view, restore, restorer.problem);
  if (restorer?.kind === 'Restoring') return externalBlocker('the requested state is being restored and verified');
  const problem = `the restore pod has not started${restorer?.kind === 'Failed' ? `: ${restorer.problem}` : ''}`;
  return failIfOverdue(view, restore, problem) ?? externalBlocker(problem);
}

/**
 * Makes another restore pod restore the verified revision. The request itself could now select another state: the last
 * backup has become the latest one.
 */
function pinTarget({ cluster, observed: { restorer } }: ClusterView, restore: RestoreStatus): Outcome | null {
  const { source, target } = restore;
  if (source === undefined || target === undefined) return null;
  const { timeline, revision, pod } = target;
  const isPinned = source.timeline === timeline && source.revision === revision;
  if (isPinned || (restorer?.kind === 'Serving' && restorer.state?.pod === pod)) return null;
  const status = { restore: { ...restore, source: { clusterID: source.clusterID, timeline, revision } } };
  const message = `Pod ${pod} no longer serves the verified state; restoring revision ${revision} again`;
  return record(status, 'Normal', 'Restoring', message, cluster.metadata.name);
}

function stopWrites(view: ClusterView, restore: RestoreStatus): Outcome {
  const report = reportOfLeader(view.leader);
  const attempt = Date.parse(restore.since);
  if (report?.revision !== undefined && isFencedForRestore(report) && report.replication?.attempt === attempt) {
    const former = { ...describeFormer(view, restore.former!), revision: report.revision };
    const message = `Stopped client writes at revision ${former.revision}; taking the last backup, ${former.lastBackup}`;
    return enterStep(view, 'BackingUp', { ...restore, former }, message);
  }
  const problem = 'no quorum has stopped the writes: to restore without a last backup, pass --skip-last-backup';
  return (
    failIfOverdue(view, restore, problem) ??
    (report !== null && isConfigured(view) ? raiseFence(view, attempt) : waitFor(problem))
  );
}

function awaitLastBackup(view: ClusterView, restore: RestoreStatus): Outcome {
  const { lastBackup: name, clusterID, revision } = restore.former!;
  const backup = view.observed.lastBackup;
  const { reason, message = 'it has not started' } = backup?.conditions?.[0] ?? {};
  const problem = `the last backup, ${name}, is not verified${reason === 'Failed' ? '' : ' yet'}: ${message}`;
  if (reason === 'Failed') return failRestore(view, restore, problem);
  if (reason !== 'Proved') return failIfOverdue(view, restore, problem) ?? waitFor(problem);
  const report = reportOfLeader(view.leader);
  if (report === null) return failIfOverdue(view, restore, 'no leader responds') ?? waitFor('no leader responds');
  const hasAllWrites = backup?.clusterID === clusterID && backup.revision === revision && report.revision === revision;
  if (!hasAllWrites || !isFencedForRestore(report))
    return failRestore(view, restore, `the last backup, ${name}, may lack writes: request the restore again`);
  return beginStopping(view, restore, `Verified the last backup, ${name}; stopping the members`);
}

/** Records the sizes as a hibernation does, so that the same rule restarts the members if the restore fails. */
function beginStopping(view: ClusterView, restore: RestoreStatus, message: string): Outcome {
  const former = describeFormer(view, restore.former!);
  const others = { hibernation: view.status.hibernation ?? sizesToResume(view), quorumRecovery: undefined };
  return enterStep(view, 'Stopping', { ...restore, former }, message, others);
}

function stopMembers(view: ClusterView, restore: RestoreStatus): Outcome {
  const { instances, sets, observed } = view;
  const running = instances.filter(({ pod }) => pod !== null).map(({ name }) => name);
  const mayStartPods = setNames.some((set) => sets[set] !== null && (sets[set].replicas > 0 || !sets[set].isObserved));
  const isServed = observed.restorer?.kind === 'Serving';
  if (running.length === 0 && !mayStartPods && isServed)
    return enterStep(view, 'Deleting', restore, 'All members have stopped; deleting their volumes');
  const problem = isServed
    ? `the members have not stopped${running.length === 0 ? '' : `: ${running.join(', ')}`}`
    : 'no restore pod serves the verified state';
  return (
    failIfOverdue(view, restore, problem) ??
    (isServed ? scaleBoth(view, { Voters: 0, Readers: 0 }, 'the cluster is being restored') : null) ??
    waitFor(problem)
  );
}

/** The StatefulSets go too, because their claim templates keep the size and the StorageClass of the first volumes. */
function deleteCluster(view: ClusterView, restore: RestoreStatus): Outcome {
  const { cluster, sets, instances } = view;
  const { name, uid } = cluster.metadata;
  const reason = 'the restored cluster takes its place';
  const set = setNames.find((one) => sets[one] !== null);
  if (set !== undefined) {
    const live = sets[set]!;
    return action(
      { kind: 'DeleteSet', set, uid: live.uid, resourceVersion: live.resourceVersion },
      setName(name, set),
      reason,
    );
  }
  const volumes = instances.flatMap(({ volume }) => (volume === null || volume.isReleased ? [] : [volume]));
  const next = volumes.find(({ isTerminating }) => !isTerminating);
  if (next !== undefined) return action({ kind: 'DisposeVolume', volume: ref(next), ownerUid: uid }, next.name, reason);
  if (volumes.length > 0) return waitFor(`volume ${volumes[0]!.name} is being deleted`);
  const message = `Deleted cluster ${restore.former?.clusterID}; bootstrapping the restored cluster`;
  return enterStep(view, 'Bootstrapping', restore, message, FORGOTTEN);
}

/** Without it, the bootstrap would create an empty cluster. */
function requireDestination({ spec }: ClusterView): Outcome {
  if (spec.backup !== undefined) return skip;
  return wait('the restore needs the backup destination', ['set spec.backup again'], { mayApply: false });
}

function finish(view: ClusterView, restore: RestoreStatus): Outcome {
  // The operator adopts any data that it finds, and records `restored` only for empty initial members.
  if (view.status.restored === undefined) {
    const why = `the volumes were not empty, so cluster ${view.status.clusterID} has started from their data: use a StorageClass that gives new claims empty volumes, and request the restore again`;
    return failRestore(view, restore, why);
  }
  if (view.configuration === null || findPendingAuthentication(view) !== null) return skip;
  return enterStep(view, 'Done', restore, `Cluster ${view.status.clusterID} serves the restored state`);
}

/** Clients cannot write during most steps, so none may wait forever. */
function failIfOverdue(view: ClusterView, restore: RestoreStatus, problem: string): Outcome | null {
  const seconds = view.spec.progressDeadlineSeconds;
  if (view.nowMs - Date.parse(restore.since) < seconds * 1000) return null;
  return failRestore(view, restore, `after ${seconds} seconds (spec.progressDeadlineSeconds), ${problem}`);
}

function waitFor(blocker: string): Outcome {
  return wait('the cluster is being restored', [blocker], { requeueAfterMs: SOON_MS });
}
