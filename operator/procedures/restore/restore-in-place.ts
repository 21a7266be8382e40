/**
 * Replaces a cluster with a state from its own backups. Each step starts with a write to `status.restore`:
 * 1. `Verifying`: the restore pod restores and verifies the target, while the cluster serves.
 * 2. `Fencing`: the pod of the last backup starts, and then client writes stop.
 * 3. `BackingUp`: that pod takes the last backup, so the restore can be undone.
 * 4. `Stopping`: all members stop. Up to here, the restore can fail or be withdrawn.
 * 5. `Deleting`: the StatefulSets and claims are deleted, and then the status forgets the cluster.
 * 6. `Bootstrapping`: the usual rules bootstrap a new cluster from the restore pod.
 */
import { lastBackup, setName } from '../../api/names.ts';
import { readRestoreRequest } from '../../api/restore-request.ts';
import type { RestoreStatus } from '../../api/restore-status.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { type ClusterView, isConfigured, ref, reportOfLeader, setNames } from '../../view/cluster-view.ts';
import { findPendingAuthentication } from '../access/authentication.ts';
import { scaleBoth, sizesToResume } from '../hibernation/hibernate.ts';
import { action, externalBlocker, LATER_MS, type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';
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
      return pinTarget(view, restore) ?? reconsiderLastBackup(view, restore) ?? stopMembers(view, restore);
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
      return mayTakeLastBackup(view)
        ? beginFencing(view, { ...restore, target }, verified)
        : beginStopping(view, { ...restore, target }, `${verified}; stopping the members without a last backup`);
    // Backups run one at a time, and a long one would use up the deadline of the last one.
    if (runningBackup !== undefined)
      return externalBlocker(`the restore continues when RaftBackup ${runningBackup} ends or is deleted`, LATER_MS);
    return beginFencing(view, { ...restore, target }, verified);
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

function mayTakeLastBackup(view: ClusterView): boolean {
  return isConfigured(view) && view.observed.comparison.kind !== 'Differs';
}

function beginFencing(view: ClusterView, restore: RestoreStatus, occasion: string): Outcome {
  const name = restore.former?.lastBackup ?? lastBackup(view.cluster.metadata.name, restore.request!);
  const former = { ...restore.former!, lastBackup: name };
  return enterStep(view, 'Fencing', { ...restore, former }, `${occasion}; starting the last backup, ${name}`);
}

/** A fence costs leases, so the cluster serves, and later rules heal it, until the last backup's pod runs. */
function stopWrites(view: ClusterView, restore: RestoreStatus): Outcome {
  const report = reportOfLeader(view.leader);
  const attempt = Date.parse(restore.since);
  if (report?.revision !== undefined && isFencedForRestore(report) && report.replication?.attempt === attempt) {
    const former = { ...describeFormer(view, restore.former!), revision: report.revision };
    const message = `Stopped client writes at revision ${former.revision}; taking the last backup, ${former.lastBackup}`;
    return enterStep(view, 'BackingUp', { ...restore, former }, message);
  }
  const { reason, message } = readLastBackup(view);
  const name = restore.former?.lastBackup;
  if (reason === 'Failed') return giveUpLastBackup(view, restore, `the last backup, ${name}, has failed: ${message}`);
  if (reason !== 'Proved' && view.observed.isLastBackupReady !== true) {
    const problem = `the last backup, ${name}, has not started, so writes continue: ${message}`;
    return giveUpIfOverdue(view, restore, problem) ?? externalBlocker(problem, SOON_MS);
  }
  const problem = 'no quorum has stopped the writes';
  const advice = maySkipLastBackup(view) ? '' : ': to restore without a last backup, pass --skip-last-backup';
  return (
    giveUpIfOverdue(view, restore, problem + advice) ??
    (report !== null && isConfigured(view) ? raiseFence(view, attempt) : waitFor(problem + advice))
  );
}

function awaitLastBackup(view: ClusterView, restore: RestoreStatus): Outcome {
  const former = restore.former!;
  const { lastBackup: name, clusterID, revision } = former;
  const backup = view.observed.lastBackup;
  const { reason, message } = readLastBackup(view);
  const problem = `the last backup, ${name}, is not verified${reason === 'Failed' ? '' : ' yet'}: ${message}`;
  if (reason === 'Failed') return giveUpLastBackup(view, restore, problem);
  if (reason !== 'Proved') return giveUpIfOverdue(view, restore, problem) ?? waitFor(problem);
  const report = reportOfLeader(view.leader);
  if (report === null) return giveUpIfOverdue(view, restore, 'no leader responds') ?? waitFor('no leader responds');
  const isUnchanged = isFencedForRestore(report) && report.revision === revision;
  if (isUnchanged && backup?.clusterID === clusterID && backup.revision === revision)
    return beginStopping(view, restore, `Verified the last backup, ${name}; stopping the members`);
  // The pod has the members' image, and that of 0.13.0 does not wait for the fence.
  const second = lastBackup(view.cluster.metadata.name, restore.request!.slice(8));
  if (!isUnchanged || name === second)
    return giveUpLastBackup(
      view,
      restore,
      `the last backup, ${name}, may lack writes${maySkipLastBackup(view) ? '' : ': request the restore again'}`,
    );
  const again = `The backup ${name} precedes the fence; taking another one, ${second}`;
  return enterStep(view, 'BackingUp', { ...restore, former: { ...former, lastBackup: second } }, again);
}

function readLastBackup({ observed }: ClusterView): { readonly reason: string; readonly message: string } {
  return observed.lastBackup?.conditions?.[0] ?? { reason: 'Waiting', message: 'its Job is being created' };
}

function maySkipLastBackup({ cluster }: ClusterView): boolean {
  return readRestoreRequest(cluster)?.skipsLastBackup === true;
}

/** The status then names no last backup, so nothing offers an undo from it. Its message records the attempt. */
function giveUpLastBackup(view: ClusterView, restore: RestoreStatus, why: string): Outcome {
  if (!maySkipLastBackup(view)) return failRestore(view, restore, why);
  const { lastBackup: _, ...former } = restore.former!;
  const message = `Stopping the members without a last backup: ${why}`;
  return beginStopping(view, { ...restore, former, message: why }, message);
}

function giveUpIfOverdue(view: ClusterView, restore: RestoreStatus, problem: string): Outcome | null {
  const why = whyOverdue(view, restore, problem);
  return why === null ? null : giveUpLastBackup(view, restore, why);
}

/** A quorum that returns before the members are told to stop may have accepted writes. */
function reconsiderLastBackup(view: ClusterView, restore: RestoreStatus): Outcome | null {
  const wasTried = restore.former?.lastBackup !== undefined || restore.message !== undefined;
  const isServing = (view.sets.Voters?.replicas ?? 0) > 0 && mayTakeLastBackup(view);
  return wasTried || !isServing ? null : beginFencing(view, restore, 'The quorum has returned');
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

function failIfOverdue(view: ClusterView, restore: RestoreStatus, problem: string): Outcome | null {
  const why = whyOverdue(view, restore, problem);
  return why === null ? null : failRestore(view, restore, why);
}

/** Clients cannot write during most steps, so none may wait forever. */
function whyOverdue({ spec, nowMs }: ClusterView, { since }: RestoreStatus, problem: string): string | null {
  const seconds = spec.progressDeadlineSeconds;
  if (nowMs - Date.parse(since) < seconds * 1000) return null;
  return `after ${seconds} seconds (spec.progressDeadlineSeconds), ${problem}`;
}

function waitFor(blocker: string): Outcome {
  return wait('the cluster is being restored', [blocker], { requeueAfterMs: SOON_MS });
}
