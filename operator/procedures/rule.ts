/**
 * A rule is a pure function that handles one concern of a reconciliation and returns an `Outcome`. Rules run in the
 * order of decide/rules.ts.
 */
import type { RaftClusterStatus } from '../api/types.ts';
import type { Action, ActionEvent } from '../plan/actions.ts';
import type { PlannedAction } from '../plan/decision.ts';
import type { ClusterView } from '../view/cluster-view.ts';

export type Outcome =
  | ({
      readonly kind: 'Action';
      /** A preparatory step that takes the place of the action. It is taken only if the gate allows the action. */
      readonly first?: Outcome;
      /** The rule's other outcomes, which apply if this action is blocked. */
      readonly alternatives?: readonly Outcome[];
      readonly isSkippable?: true;
    } & PlannedAction)
  /**
   * Ends the reconciliation without running later rules. `mayApply: false` also forbids writes to child objects.
   * `mayTakeAnyTime: true` exempts the wait from the progress deadline.
   */
  | {
      readonly kind: 'Wait';
      readonly reason: string;
      readonly blockers: readonly string[];
      readonly requeueAfterMs: number | null;
      readonly mayApply: boolean;
      readonly mayTakeAnyTime: boolean;
    }
  /**
   * Reports a blocker (a message in `status.plan.blockers`) and lets later rules run. With `isConsequence`, the blocker
   * is listed last, after its possible causes.
   */
  | {
      readonly kind: 'Note';
      readonly blockers: readonly string[];
      readonly requeueAfterMs: number | null;
      readonly isConsequence?: true;
      /** The blocked actions that this note reports. */
      readonly skipped?: readonly PlannedAction[];
      readonly mayTakeAnyTime: boolean;
    }
  | { readonly kind: 'Skip' };

type Waiting = Extract<Outcome, { kind: 'Wait' }>;
type Remark = Extract<Outcome, { kind: 'Note' }>;

export type Rule<View extends ClusterView = ClusterView> = (view: View) => Outcome;

export const skip: Outcome = { kind: 'Skip' };

/** The polling interval for an expected change in the members, which send no events to the operator. */
export const SOON_MS = 1_000;
export const LATER_MS = 5_000;

export function action(what: Action, subject: string, reason: string, first: Outcome | null = null): Outcome {
  return { kind: 'Action', action: what, subject, reason, ...(first === null ? {} : { first }) };
}

/**
 * Lets later rules run while the action of `rule` is blocked. Use it only if those rules do not assume that the action
 * has completed.
 */
export function skippable<View extends ClusterView>(rule: Rule<View>): Rule<View> {
  return (view) => {
    const outcome = rule(view);
    return outcome.kind === 'Action' ? { ...outcome, isSkippable: true } : outcome;
  };
}

/** Writes fields to the status and emits an event. An undefined field is removed. */
export function record(
  status: Partial<RaftClusterStatus>,
  type: ActionEvent['type'],
  reason: string,
  message: string,
  subject: string,
): Outcome {
  return action({ kind: 'Record', status, event: { type, reason, message } }, subject, message);
}

export function wait(
  reason: string,
  blockers: readonly string[],
  options: Partial<Pick<Waiting, 'requeueAfterMs' | 'mayApply' | 'mayTakeAnyTime'>> = {},
): Outcome {
  const { requeueAfterMs = LATER_MS, mayApply = true, mayTakeAnyTime = false } = options;
  return { kind: 'Wait', reason, blockers, requeueAfterMs, mayApply, mayTakeAnyTime };
}

export function note(blocker: string, requeueAfterMs: number | null = LATER_MS): Outcome {
  return { kind: 'Note', blockers: [blocker], requeueAfterMs, mayTakeAnyTime: false };
}

/**
 * A note about waiting for another cluster, a maintenance window or the user. The wait is exempt from the progress
 * deadline.
 */
export function externalBlocker(blocker: string, requeueAfterMs: number | null = null): Remark {
  return { kind: 'Note', blockers: [blocker], requeueAfterMs, mayTakeAnyTime: true };
}

/** A note about a blocker whose cause another rule handles. The blocker is listed after the cause. */
export function consequence(blocker: string): Remark {
  return { kind: 'Note', blockers: [blocker], requeueAfterMs: null, isConsequence: true, mayTakeAnyTime: false };
}

/** The first outcome that acts or waits, or else all notes combined. */
export function firstOf(outcomes: readonly Outcome[]): Outcome {
  const relevant = outcomes.filter(({ kind }) => kind !== 'Skip');
  if (relevant.length === 1) return relevant[0]!;
  const skipped: PlannedAction[] = [];
  const blockers: string[] = [];
  let requeueAfterMs: number | null = null;
  let mayTakeAnyTime = true;
  for (const outcome of outcomes) {
    if (outcome.kind === 'Wait') return outcome;
    if (outcome.kind === 'Action') {
      const others = outcomes.filter((other) => other !== outcome);
      return { ...outcome, alternatives: [...(outcome.alternatives ?? []), ...others] };
    }
    if (outcome.kind === 'Skip') continue;
    blockers.push(...outcome.blockers);
    skipped.push(...(outcome.skipped ?? []));
    requeueAfterMs = sooner(requeueAfterMs, outcome.requeueAfterMs);
    mayTakeAnyTime &&= outcome.mayTakeAnyTime;
  }
  return blockers.length === 0 ? skip : { kind: 'Note', blockers, requeueAfterMs, mayTakeAnyTime, skipped };
}

export function sooner(a: number | null, b: number | null): number | null {
  if (a === null) return b;
  return b === null ? a : Math.min(a, b);
}
