/**
 * Stalled: whether the cluster needs manual intervention. kstatus clients (Flux, Helm) then report a failure instead of
 * waiting for Ready. A transient problem never counts, however severe.
 */
import { isHeldBack, isLeaving } from '../../api/deletion.ts';
import type { Facts } from '../../procedures/facts.ts';
import { becauseOf, type Finder, type Finding, no, yes } from '../../procedures/finding.ts';
import { dataConsistent } from '../../procedures/healing/status.ts';
import { clusterIdConsistent } from '../../procedures/identity/status.ts';
import { archiveFailed, backupsExist } from '../../procedures/restore/status.ts';
import { membersUpToDate, versionReasons } from '../../procedures/rollout/status.ts';
import { lastCopy, storageReady } from '../../procedures/volumes/status.ts';
import { toleratesRestart } from '../../view/connectivity.ts';
import { lacksDataFormat } from '../../view/failed-template.ts';
import { PERSISTENT_FAILURES } from '../../view/rollout-state.ts';
import { quorumLost } from './degraded.ts';
import { progressing } from './progressing.ts';

export const stalled: Finder = (facts) => {
  const { cluster, recovery } = facts;
  const isOnPurpose = isLeaving(cluster) || cluster.spec.replicas === 0;
  const isOffered = recovery?.step === 'Offered';
  const cause = isOnPurpose
    ? null
    : ((isOffered ? quorumLost(facts) : null) ??
      becauseOf(clusterIdConsistent(facts), ['SeveralClusters', 'ForeignData', 'MembersMoved', 'RestoreHindered']) ??
      backupsExist(facts) ??
      archiveFailed(facts) ??
      becauseOf(dataConsistent(facts), ['MembersDiffer', 'NoQuorumAgrees']) ??
      becauseOf(membersUpToDate(facts), [...versionReasons, ...(mayPassOnRetry(facts) ? [] : ['TemplateFailed'])]) ??
      becauseOf(storageReady(facts), ['NoSpace', 'CannotGrow', 'GrowthFailed', 'GrowthRefused']) ??
      becauseOf(progressing(facts), ['DeadlineExceeded']));
  return cause ?? lastCopy(facts) ?? deletionHeldBack(facts) ?? no('NotStalled', 'No manual intervention is needed.');
};

function mayPassOnRetry({ view, rollout, failedTemplate }: Facts): boolean {
  if (rollout.kind === 'Idle' || rollout.kind === 'Invalid' || lacksDataFormat(failedTemplate)) return false;
  const { testingSinceMs, failures } = rollout.history;
  return testingSinceMs !== null || (toleratesRestart(view) && failures < PERSISTENT_FAILURES);
}

/** The cluster keeps serving, but the user must decide how to proceed, because Kubernetes cannot undo a deletion. */
function deletionHeldBack({ cluster }: Facts): Finding | null {
  if (!isHeldBack(cluster)) return null;
  const { name } = cluster.metadata;
  return yes(
    'DeletionProtected',
    'The RaftCluster was deleted, but spec.deletionProtection keeps it running and managed. A deletion cannot ' +
      `be undone. To keep the cluster, run kubectl delete raftcluster ${name} --cascade=orphan --wait=false, set ` +
      'spec.deletionProtection to false, and apply the manifest again; the pods keep running. To finish the ' +
      'deletion, only set spec.deletionProtection to false.',
  );
}
