/** The findings about restores, and about a new cluster that waits because of backups. */
import { isReplacingCluster } from '../../api/phase.ts';
import { reasonOf } from '../../api/plan-text.ts';
import { needsArchive } from '../../api/restore.ts';
import { sentence, wholeSentence } from '../../api/sentence.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no, yes } from '../finding.ts';
import { assessExistingBackups } from './existing-backups.ts';

export function backupsExist({ view }: Facts): Finding | null {
  const verdict = assessExistingBackups(view);
  return verdict.kind === 'Stop' ? yes('BackupsExist', wholeSentence(verdict.advice)) : null;
}

/** A restore in place has stopped the writes. Before that, the cluster serves as usual. */
export function restoringInPlace({ previous, decision }: Facts): Finding | null {
  const step = previous.restore?.step;
  if (!isReplacingCluster(previous) || step === 'Verifying' || step === 'Fencing') return null;
  return no('Restoring', wholeSentence(reasonOf(decision.plan)));
}

export function restoreFailed(facts: Facts): Finding | null {
  return archiveFailed(facts) ?? fetchFailed(facts);
}

/** The restore missed its target, or its pod keeps failing, for example due to a wrong key or bucket. */
export function archiveFailed({ cluster: { spec }, previous, observed: { restorer } }: Facts): Finding | null {
  if (restorer?.kind !== 'Failed' || !needsArchive({ spec, status: previous })) return null;
  const { problem } = restorer;
  return yes(
    'RestoreFailed',
    `The archive cannot be restored, and the operator keeps retrying: ${wholeSentence(problem)}`,
  );
}

/** An initial member cannot download the snapshot. That may be transient, so it does not set Stalled. */
function fetchFailed({ previous, view }: Facts): Finding | null {
  const pod = view.instances.find((one) => one.pod?.fetchError !== undefined && one.pod.deletionDueMs === null)?.pod;
  if (previous.hasFormed === true || pod == null) return null;
  return yes(
    'RestoreFailed',
    sentence(`Pod ${pod.name} cannot fetch the snapshot, and keeps retrying: ${pod.fetchError}`),
  );
}
