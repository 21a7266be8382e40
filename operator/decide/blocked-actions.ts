/**
 * Keeps an action that cannot be carried out from starving the later rules. The reconciler reports such actions in
 * `observed.blocked` and retries them with a backoff. Meanwhile, the rules list them as blockers in the plan instead of
 * returning them again.
 */
import type { BlockedAction } from '../observe/types.ts';
import { firstOf, type Outcome, type Rule } from './rule.ts';
import type { Action } from './types.ts';
import type { ClusterView } from './view/cluster-view.ts';

/**
 * Identifies an action across reconciliations. The key omits values that vary between attempts: resourceVersions, and
 * the timestamps in the fields of a `Record`.
 */
export function actionKey(action: Action): string {
  return JSON.stringify(action.kind === 'Record' ? action.event : action, (name, value: unknown) =>
    name === 'resourceVersion' ? undefined : value,
  );
}

/**
 * Lets later rules run while the action of `rule` is blocked. Use it only if those rules do not assume that the action
 * has completed.
 */
export function skippable<View extends ClusterView>(rule: Rule<View>): Rule<View> {
  return (view) => unlessBlocked(view, rule(view));
}

/**
 * Replaces a blocked action with the rule's next alternative. If there is no alternative, returns a `Note` outcome,
 * which reports the blocker and lets later rules run.
 */
export function unlessBlocked(view: ClusterView, outcome: Outcome): Outcome {
  const { blocked } = view.observed;
  if (outcome.kind !== 'Action' || blocked.length === 0) return outcome;
  const { action, subject, reason, alternatives = [] } = outcome;
  const key = actionKey(action);
  const known = blocked.find((one) => one.key === key);
  if (known === undefined) return outcome;
  const skipped: Outcome = {
    kind: 'Note',
    blockers: [blockerText(known)],
    requeueAfterMs: null,
    mayTakeAnyTime: false,
    skipped: [{ action, subject, reason }],
  };
  return firstOf([skipped, ...alternatives.map((alternative) => unlessBlocked(view, alternative))]);
}

export function blockerText({ task, problem }: BlockedAction): string {
  return `could not ${task}: ${problem}`;
}
