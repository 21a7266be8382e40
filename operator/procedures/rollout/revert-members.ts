/**
 * Returns the members that fail with the new template to the proven one. Besides the member of a failed trial, these are
 * members that fail later, and those whose pods Kubernetes recreated during the trial of another.
 */

import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { isSetInSync } from '../../view/held-template.ts';
import { isMountOverdue } from '../../view/mount-failure.ts';
import { runsNewTemplate } from '../../view/proven-template.ts';
import { diagnoseStart, isOverdue } from '../../view/start-delay.ts';
import { firstOf, type Outcome } from '../rule.ts';
import { findOtherVoterDown } from './obstacles.ts';
import { restart } from './restart.ts';

/** How long a pod without an error may take to start while another voter is down. */
const URGENT_START_MS = 30_000;

export function revertMembers(view: ClusterView): Outcome {
  return firstOf(
    view.instances
      .filter((instance) => needsRevert(view, instance) && isSetInSync(view, instance.set))
      .map((instance) => restart(view, instance, 'the member returns to the proven pod template')),
  );
}

function needsRevert(view: ClusterView, instance: Instance): boolean {
  const delay = runsNewTemplate(view, instance) ? diagnoseStart(view, instance) : null;
  if (delay === null) return false;
  if (isOverdue(view, instance)) return true;
  // Only the proven template shows whether the disk is broken, or a setting such as fsGroup.
  if (isMountOverdue(view, instance)) return true;
  // A member that is opening its data would only have to start over.
  if (instance.isOpening) return false;
  // With a second voter down, the quorum cannot wait for a slow image pull.
  const isUrgent = findOtherVoterDown(view, instance) !== undefined;
  return isUrgent && (delay.kind === 'Error' || delay.elapsedMs >= URGENT_START_MS);
}
