/**
 * The part of the rollout that needs no quorum: it ends trials, runs repairs, and returns failing members to the proven
 * template. `rollingUpdate` starts the tests and the trials.
 */
import { isImagePullFailure } from '../../api/image-pull.ts';
import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { awaitsDisk } from '../../view/mount-failure.ts';
import { runsNewTemplate } from '../../view/proven-template.ts';
import { type BetweenAttempts, type History, readRollout } from '../../view/rollout-state.ts';
import { diagnoseStart, isOverdue } from '../../view/start-delay.ts';
import { firstOf, type Outcome, type Rule, skip } from '../rule.ts';
import { areMembersStopping } from './obstacles.ts';
import { checkRepair, considerRepair } from './repair.ts';
import { revertMembers } from './revert-members.ts';
import { failTemplate, startTest } from './transitions.ts';
import { checkTrial } from './trial.ts';

export const superviseRollout: Rule = (view) => {
  const state = readRollout(view);
  switch (state.kind) {
    case 'Idle':
      return skip;
    case 'Pending':
    case 'Testing': {
      if (state.kind === 'Testing' && hasLostFailingTest(view)) return startTest(view, state);
      const witness = view.instances.find((instance) => showsTemplateFailure(view, state.history, instance));
      return witness === undefined ? recoverMembers(view, state) : failTemplate(view, state, witness);
    }
    case 'Backoff':
      return recoverMembers(view, state);
    case 'Invalid':
      return areMembersStopping(view) || view.spec.updateStrategy.type === 'Manual' ? skip : revertMembers(view);
    case 'Trial':
      return checkTrial(view, state);
    case 'Repair':
      return checkRepair(view, state);
  }
};

/**
 * A test has failed for an hour, and then a drain evicts its pod, or an operator upgrade replaces its Job. The next pod
 * needs a new timeout, or the rollout would skip the test at once.
 */
function hasLostFailingTest({ observed, status }: ClusterView): boolean {
  return observed.templateTest?.kind === 'NoPod' && status.failedTemplate !== undefined;
}

/** A member that is down with either template gets the other one. */
function recoverMembers(view: ClusterView, state: BetweenAttempts): Outcome {
  return areMembersStopping(view) ? skip : firstOf([revertMembers(view), considerRepair(view, state)]);
}

/** Detects a failure outside a trial, as when a member runs out of memory a minute after it passed. */
function showsTemplateFailure(view: ClusterView, { failedRepair }: History, instance: Instance): boolean {
  const { pod, volume, isOutdated } = instance;
  if (pod === null || pod.deletionDueMs !== null || isOutdated) return false;
  // A missing image fails every member, whatever the state of this one.
  if (isImagePullFailure(pod.waitingReason ?? '')) return true;
  // The member was down before, has never run, or has a bad disk, so it may fail with every template.
  if (failedRepair !== null || volume?.clusterId == null || awaitsDisk(instance)) return false;
  if (!runsNewTemplate(view, instance)) return false;
  return diagnoseStart(view, instance)?.kind === 'Error' || isOverdue(view, instance);
}
