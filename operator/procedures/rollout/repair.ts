/**
 * Decides when a repair starts and ends. A repair gives the new template to the members that are already down, as after
 * the user raises a memory limit that was too low. `replaceBrokenPods` restarts them.
 */

import { findStateRefusal } from '../../api/state.ts';
import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { describeFailure, failedTemplateAdvice } from '../../view/failed-template.ts';
import { awaitsNewTemplate, isNeeded, isRepairAnOutage, needsRepair } from '../../view/held-template.ts';
import { runsNewTemplate } from '../../view/proven-template.ts';
import { type BetweenAttempts, type History, isDelayed, type StateOf } from '../../view/rollout-state.ts';
import { diagnoseStart, isOverdue } from '../../view/start-delay.ts';
import { consequence, note, type Outcome, SOON_MS, skip } from '../rule.ts';
import { extendRepair, failRepair, finishRepair, interruptAttempt, startRepair } from './transitions.ts';

type Repair = StateOf<'Repair'>;

/** A repair fails if it has created no pod for this long, and none is starting. */
const STALLED_REPAIR_MS = 180_000;

const inProgress: Outcome = {
  ...consequence('the unavailable members are trying the new pod template'),
  requeueAfterMs: SOON_MS,
};

const tooFewVoters = { reason: 'TooFewVoters', message: 'too few voters are healthy' };

export function considerRepair(view: ClusterView, state: BetweenAttempts): Outcome {
  const { backoff, failedRepair } = state.history;
  const isResuming = resumesWithNewTemplate(view, state);
  const names = view.instances
    .filter((instance) => (isResuming && instance.isWanted) || needsRepair(view, instance))
    .map(({ name }) => name);
  if (names.length === 0) return reportAwaitedEdit(view, state.history);
  // Another attempt would withdraw an offered recovery while the user considers it.
  const isRecoveryOffered = view.status.quorumRecovery?.step === 'Offered';
  if (failedRepair !== null && (isDelayed(view, failedRepair) || isRecoveryOffered))
    return consequence(`the new pod template did not repair ${names.join(', ')}: ${failedRepair.message}`);
  return isDelayed(view, backoff) ? skip : startRepair(view, state, names);
}

/** The user edited a hibernated cluster. Unless the edit is in doubt, the proven template would only cost a restart. */
function resumesWithNewTemplate({ status, sets }: ClusterView, { kind, history }: BetweenAttempts): boolean {
  const isInDoubt = kind !== 'Pending' || history.failedRepair !== null;
  return status.hibernation !== undefined && sets.Voters?.replicas === 0 && !isInDoubt;
}

/** A repair stopped the only voter in vain, and `needsRepair` allows no second outage. */
function reportAwaitedEdit(view: ClusterView, { failedRepair }: History): Outcome {
  if (failedRepair?.wasOutage !== true) return skip;
  const isWithheld = view.instances.some((instance) => isRepairAnOutage(view, instance));
  return isWithheld ? note(failedTemplateAdvice(view, failedRepair)) : skip;
}

export function checkRepair(view: ClusterView, repair: Repair): Outcome {
  const excluded = findStateRefusal('Rollout', view.cluster);
  if (excluded !== null) return interruptAttempt(view, repair, excluded);
  const added = view.instances
    .filter((instance) => !repair.members.includes(instance.name) && needsRepair(view, instance))
    .map(({ name }) => name);
  return added.length > 0 ? extendRepair(view, repair, added) : checkProgress(view, repair);
}

function checkProgress(view: ClusterView, repair: Repair): Outcome {
  const restarted = view.instances.filter(
    (instance) => isNeeded(view, instance) && (instance.pod === null || runsNewTemplate(view, instance)),
  );
  const down = restarted.filter((instance) => diagnoseStart(view, instance) !== null);
  const earlierFailures = repair.history.failedRepair?.failures ?? 0;
  if (down.some((instance) => !isOverdue(view, instance, earlierFailures))) return inProgress;

  // An additional pod without capacity is not waited for. Its repair has failed nonetheless, and must not repeat at once.
  const isUnplaced = (instance: Instance): boolean =>
    repair.members.includes(instance.name) &&
    instance.isWanted &&
    runsNewTemplate(view, instance) &&
    !isNeeded(view, instance);
  const failed = down[0] ?? view.instances.find(isUnplaced);
  const why = failed === undefined ? tooFewVoters : describeFailure(view, failed);
  const hasRestartedAll = view.instances.every(
    (instance) => down.includes(instance) || !awaitsNewTemplate(view, instance),
  );
  if (hasRestartedAll && failed !== undefined) return failRepair(view, repair, why);
  if (hasRestartedAll && view.configuration !== null) return finishRepair(view, repair);
  // The gate may refuse the remaining restarts, or the restarted members may never elect a leader.
  return isStalled(view, repair, restarted) ? failRepair(view, repair, why) : inProgress;
}

function isStalled({ nowMs }: ClusterView, { sinceMs }: Repair, restarted: readonly Instance[]): boolean {
  const lastProgressMs = Math.max(sinceMs, ...restarted.map(({ pod }) => pod?.createdMs ?? 0));
  return nowMs - lastProgressMs >= STALLED_REPAIR_MS;
}
