/**
 * Holds back the proposed actions that are unsafe or cannot be carried out, and keeps them from starving later rules.
 * The gate refuses the unsafe ones. The reconciler reports the failed ones in `observed.blocked`, and retries them with
 * a backoff. The plan lists both as blockers.
 */

import { checkSafety } from '../gate/gate.ts';
import type { Action } from '../plan/actions.ts';
import { firstOf, note, type Outcome, wait } from '../procedures/rule.ts';
import type { ClusterView } from '../view/cluster-view.ts';
import { blockerText } from '../view/refused-writes.ts';

/**
 * Identifies an action across reconciliations. The key omits values that vary between attempts: resourceVersions, a
 * revision that is derived from the time, and the timestamps in the fields of a `Record`.
 */
export function actionKey(action: Action): string {
  return JSON.stringify(action.kind === 'Record' ? action.event : action, (name, value: unknown) =>
    name === 'resourceVersion' || name === 'minRevision' ? undefined : value,
  );
}

/** Replaces a blocked action with the rule's next alternative, or else with an outcome that reports the blocker. */
export function unlessBlocked(view: ClusterView, outcome: Outcome, isSkippable = false): Outcome {
  if (outcome.kind !== 'Action') return outcome;
  const maySkip = isSkippable || outcome.isSkippable === true;
  const own = nextStep(view, outcome, maySkip);
  if (own.kind !== 'Note') return own;
  return firstOf([own, ...(outcome.alternatives ?? []).map((other) => unlessBlocked(view, other, maySkip))]);
}

function nextStep(view: ClusterView, proposal: Extract<Outcome, { kind: 'Action' }>, maySkip: boolean): Outcome {
  const { action, subject, reason, first } = proposal;
  const refusal = checkSafety(view, action);
  if (refusal !== null) return maySkip ? note(refusal) : wait(refusal, []);
  if (first !== undefined) return unlessBlocked(view, first, maySkip);
  const known = maySkip ? view.observed.blocked.find(({ key }) => key === actionKey(action)) : undefined;
  if (known === undefined) return proposal;
  const skipped = [{ action, subject, reason }];
  return { kind: 'Note', blockers: [blockerText(known)], requeueAfterMs: null, mayTakeAnyTime: false, skipped };
}
