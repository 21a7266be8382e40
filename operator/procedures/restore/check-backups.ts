/** Looks for the RaftCluster's own backups before its bootstrap, and acts on the verdict of existing-backups.ts. */
import { isDeepStrictEqual } from 'node:util';
import type { BackupCheckView } from '../../observe/types.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { LOST_REPORT_ADVICE } from '../../view/lost-report.ts';
import { type Outcome, type Rule, record, skip, wait } from '../rule.ts';
import { assessExistingBackups } from './existing-backups.ts';
import { enterStep } from './steps.ts';

export const checkBackups: Rule = (view) => {
  const verdict = assessExistingBackups(view);
  switch (verdict.kind) {
    case 'Bootstrap':
      return skip;
    case 'Restore': {
      const { clusterID } = verdict;
      const message = `Restoring the latest state of cluster ${clusterID}, because spec.backup.ifBackupsExist is Restore`;
      return enterStep(view, 'Bootstrapping', { source: { clusterID } }, message);
    }
    case 'Stop':
      return (
        recordResult(view) ??
        wait('backups of this RaftCluster exist', [verdict.advice], { requeueAfterMs: null, mayTakeAnyTime: true })
      );
    case 'Unknown':
      return (
        recordResult(view) ??
        wait('checking the backup destination for backups of this RaftCluster', listBlockers(view.observed.backupCheck))
      );
  }
};

function listBlockers(check: BackupCheckView | undefined): readonly string[] {
  if (check?.kind === 'Unreported') {
    return [
      `the check left no readable report: ${LOST_REPORT_ADVICE}. To bootstrap without the check, set spec.backup.ifBackupsExist to Ignore`,
    ];
  }
  return check?.kind === 'Pending' && check.problem !== null
    ? [`the destination cannot be read yet: ${check.problem}`]
    : [];
}

/** The status keeps the result, because the pod that reports it is deleted. */
function recordResult({ cluster, status, observed: { backupCheck } }: ClusterView): Outcome | null {
  if (backupCheck?.kind !== 'Done' || isDeepStrictEqual(backupCheck.found, status.existingBackups)) return null;
  const [newest] = backupCheck.found.clusters;
  const message = `The destination has ${newest === undefined ? 'no backups of this RaftCluster' : `backups of this RaftCluster until ${newest.until}`}`;
  return record({ existingBackups: backupCheck.found }, 'Normal', 'BackupsChecked', message, cluster.metadata.name);
}
