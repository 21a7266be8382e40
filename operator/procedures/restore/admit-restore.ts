/**
 * Starts, refuses and ends the restores that the annotation `quorate.dev/restore` requests. This rule also runs while
 * the cluster is paused, so that no request lies in wait.
 */
import { lastBackup } from '../../api/names.ts';
import { isReplacingCluster, phaseOf } from '../../api/phase.ts';
import { type IdentifiedRequest, newRestoreRequest, readRestoreRequest } from '../../api/restore-request.ts';
import type { RestoreStatus } from '../../api/restore-status.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { type Outcome, type Rule, skip, skippable } from '../rule.ts';
import { describeFormer } from './former-cluster.ts';
import { findRestoreRefusal } from './refusal.ts';
import { enterStep, failRestore } from './steps.ts';

const WITHDRAWN = 'the request was withdrawn';

export const admitRestore: Rule = (view) => {
  const { cluster, status } = view;
  const { restore } = status;
  if (restore?.step === 'Deleting') return skip;
  if (restore?.step === 'Bootstrapping') return phaseOf(status) === 'New' ? reviseSource(view, restore) : skip;
  if (restore !== undefined && isReplacingCluster(status)) {
    const request = readRestoreRequest(cluster);
    const why = request === null || request.digest !== restore.request ? WITHDRAWN : findRestoreRefusal(view, request);
    return why === null ? skip : failRestore(view, restore, why);
  }
  const request = newRestoreRequest(cluster);
  if (request === null) return skip;
  // A running cluster must still be healed if the status rejects the restore, as with an older CRD.
  return phaseOf(status) === 'New' ? start(view, request) : skippable(() => start(view, request))(view);
};

function start(view: ClusterView, request: IdentifiedRequest): Outcome {
  const { digest, source, skipsLastBackup } = request;
  const restore = { request: digest, source };
  const refusal = findRestoreRefusal(view, request);
  if (refusal !== null) return failRestore(view, restore, refusal);
  const message = `Restoring the backups of cluster ${source.clusterID}, as requested`;
  if (phaseOf(view.status) === 'New') return enterStep(view, 'Bootstrapping', restore, message);
  // With the flag, the state after the verification decides on a last backup.
  const backup = skipsLastBackup ? {} : { lastBackup: lastBackup(view.cluster.metadata.name, digest) };
  return enterStep(view, 'Verifying', { ...restore, former: describeFormer(view, backup) }, message);
}

/**
 * Until the initial members are chosen, another request can select another state. After a cluster was deleted, the
 * restore cannot be withdrawn, because the RaftCluster would start empty.
 */
function reviseSource(view: ClusterView, restore: RestoreStatus): Outcome {
  const { cluster, spec } = view;
  const { former } = restore;
  const request = newRestoreRequest(cluster);
  if (request?.replaces === null) {
    const { digest, source } = request;
    const message = `Restoring the backups of cluster ${source.clusterID} instead, as requested`;
    return enterStep(view, 'Bootstrapping', { request: digest, source, ...(former && { former }) }, message);
  }
  const isWanted =
    restore.request === undefined ? spec.backup?.ifBackupsExist === 'Restore' : readRestoreRequest(cluster) !== null;
  return isWanted || former !== undefined ? skip : failRestore(view, restore, WITHDRAWN);
}
