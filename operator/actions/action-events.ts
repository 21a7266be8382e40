/** Builds the Kubernetes event that reports an action to the user. Pure. */
import { sentence } from '../api/sentence.ts';
import { type Description, describeEvent } from '../plan/action-table.ts';
import type { Action, ActionEvent } from '../plan/actions.ts';
import type { Plan } from '../plan/decision.ts';

type Why = Pick<Plan, 'subject' | 'reason'>;

/** The event for a completed action. */
export function doneEvent(action: Action, plan: Why): ActionEvent {
  const { type = 'Normal', reason, done } = describe(action, plan);
  return { type, reason, message: sentence(done) };
}

/** The event for an action that a PodDisruptionBudget or a member deferred. This is routine, so it is not a warning. */
export function refusedEvent(action: Action, plan: Why, why: string): ActionEvent {
  return {
    type: 'Normal',
    reason: 'ActRefused',
    message: sentence(`Cannot ${describe(action, plan).task} yet: ${why}`),
  };
}

export function failedEvent(action: Action, plan: Why, why: string): ActionEvent {
  const reported = sentence(`Could not ${describe(action, plan).task}: ${why}`);
  return { type: 'Warning', reason: 'ActFailed', message: `${reported} The operator will retry.` };
}

/** The action as a phrase that follows "could not". */
export function taskOf(action: Action, plan: Why): string {
  return describe(action, plan).task;
}

function describe(action: Action, { subject, reason: why }: Why): Description {
  return describeEvent(action, { subject, why });
}
