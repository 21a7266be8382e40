/**
 * Computes the decision of one reconciliation. The rules run in order, and the first one that acts or waits wins. Every
 * action passes the safety gate (gate/gate.ts). Pure: the decision depends only on the observed state, so a restarted
 * operator resumes its work after a crash.
 */

import type { Decision, Plan, PlannedAction } from '../plan/decision.ts';
import { type Outcome, sooner } from '../procedures/rule.ts';
import { type ClusterView, isConfigured } from '../view/cluster-view.ts';
import { refusedWrites } from '../view/refused-writes.ts';
import { unlessBlocked } from './blocked-actions.ts';
import { desiredStateOf } from './desired-state.ts';
import { rules, rulesWithConfiguration, rulesWithoutConfiguration } from './rules.ts';

export function decide(view: ClusterView): Decision {
  const causes = new Set<string>();
  const consequences: string[] = [];
  const withoutDeadline: string[] = [];
  const skipped: PlannedAction[] = [];
  let requeueAfterMs: number | null = null;
  for (const proposal of outcomesOf(view)) {
    const outcome = unlessBlocked(view, proposal);
    switch (outcome.kind) {
      case 'Skip':
        continue;
      case 'Note':
        for (const blocker of outcome.blockers) {
          if (outcome.isConsequence) consequences.push(blocker);
          else causes.add(blocker);
        }
        skipped.push(...(outcome.skipped ?? []));
        if (outcome.mayTakeAnyTime) withoutDeadline.push(...outcome.blockers);
        requeueAfterMs = sooner(requeueAfterMs, outcome.requeueAfterMs);
        continue;
      case 'Action': {
        const { action, subject, reason } = outcome;
        const plan = { action: action.kind, subject, reason, blockers: [] };
        return {
          action,
          skipped,
          plan,
          withoutDeadline: [],
          desired: desiredStateOf(view, true),
          requeueAfterMs: null,
        };
      }
      case 'Wait':
        return { ...waiting(view, outcome, [...causes, ...consequences], requeueAfterMs), skipped };
    }
  }
  const blockers = [...causes, ...consequences, ...refusedWrites(view)];
  const unready = view.instances.find(
    ({ isWanted, pod }) => isWanted && (pod?.isReady !== true || pod.deletionDueMs !== null),
  );
  if (blockers.length === 0 && unready !== undefined) blockers.push(`pod ${unready.name} is not ready yet`);
  const plan: Plan =
    blockers.length > 0
      ? { action: 'Wait', subject: '', reason: blockers[0]!, blockers }
      : { action: 'Steady', subject: '', reason: 'the cluster matches its spec', blockers };
  return {
    action: null,
    skipped,
    plan,
    withoutDeadline,
    desired: desiredStateOf(view, true),
    requeueAfterMs,
  };
}

/** Evaluates the rules lazily, so no rule runs after an earlier one has decided. */
function* outcomesOf(view: ClusterView): Iterable<Outcome> {
  for (const rule of rules) yield rule(view);
  if (isConfigured(view)) for (const rule of rulesWithConfiguration) yield rule(view);
  else for (const rule of rulesWithoutConfiguration) yield rule(view);
}

function waiting(
  view: ClusterView,
  outcome: Extract<Outcome, { kind: 'Wait' }>,
  remarks: readonly string[],
  requeueAfterMs: number | null,
): Omit<Decision, 'skipped'> {
  const plan: Plan = {
    action: 'Wait',
    subject: '',
    reason: outcome.reason,
    blockers: [...outcome.blockers, ...remarks, ...refusedWrites(view)],
  };
  return {
    action: null,
    plan,
    withoutDeadline: outcome.mayTakeAnyTime ? [plan.reason, ...plan.blockers] : [],
    desired: desiredStateOf(view, outcome.mayApply),
    requeueAfterMs: sooner(requeueAfterMs, outcome.requeueAfterMs),
  };
}
