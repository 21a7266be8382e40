/**
 * A rule deals with one concern. Rules are asked in the order of rules.ts; each acts, stops the pass, remarks
 * something, or passes.
 */
import type { RaftClusterStatus } from '../api/types.ts';
import type { ClusterView } from './cluster-view.ts';
import type { Action, ActionEvent, PlannedAction } from './types.ts';

export type Outcome =
  /** `alternatives` are the rule's other outcomes, which apply if this action is blocked. */
  | ({ readonly kind: 'Action'; readonly alternatives?: readonly Outcome[] } & PlannedAction)
  /**
   * Stops the pass: nothing further down the list may be done at present. With `mayApply: false` child objects may not
   * be written either. With `mayTakeAnyTime: true` the cluster is not stuck, however long it waits.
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
   * Remarks that something cannot go on; the rules further down look at the rest. A consequence is told after what they
   * say.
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

/** How soon a change among the members is looked for, since they send the operator no events. */
export const SOON_MS = 1_000;
const LATER_MS = 5_000;

export function action(what: Action, subject: string, reason: string): Outcome {
  return { kind: 'Action', action: what, subject, reason };
}

/** Writes fields to the status, and says so in an event; a field that is undefined is removed. */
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
 * A remark about something that waits for others, and may take any time: for another cluster, for a maintenance window,
 * or for the user. A cluster with no other blockers is not stuck, however long it waits.
 */
export function externalBlocker(blocker: string, requeueAfterMs: number | null = null): Remark {
  return { kind: 'Note', blockers: [blocker], requeueAfterMs, mayTakeAnyTime: true };
}

/** A remark about something that waits until another rule has mended its cause: users read the cause first. */
export function consequence(blocker: string): Outcome {
  return { kind: 'Note', blockers: [blocker], requeueAfterMs: null, isConsequence: true, mayTakeAnyTime: false };
}

/** The first outcome that acts or waits; if none does, all remarks together. */
export function firstOf(outcomes: readonly Outcome[]): Outcome {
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
