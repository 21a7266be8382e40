/** A write that the API server refuses, and how it is told wherever users read of it. */
import { wholeSentence } from './sentence.ts';

/**
 * An object that the API server does not let the operator write as it shall be: because of an admission webhook, a
 * quota, a role, or because its kind is gone. Members and volumes are not among these objects. Everything that does not
 * depend on the object goes on.
 */
export type RefusedWrite = {
  /** Kind and name of the object. */
  readonly kind: string;
  readonly name: string;
  readonly task: 'create' | 'change' | 'revert' | 'delete' | 'issue' | 'label';
  /** The words of the API server, without parts that differ each time. */
  readonly words: string;
  /** A sentence that says what the user may do. */
  readonly advice: string;
};

/** The refusal as a blocker of the plan. */
export function refusalText({ kind, name, task, words }: RefusedWrite): string {
  return `could not ${task} ${kind} ${name}: ${words}`;
}

/** The refusal as a sentence, and then what there is to do about it. */
export function refusalWithAdvice(refused: RefusedWrite): string {
  return `${wholeSentence(refusalText(refused))} ${refused.advice}`;
}

/**
 * Whether the refusal leaves the disruption budget otherwise than it shall be. A budget that should only be removed
 * protects as before.
 */
export function isOfBudget({ kind, task }: RefusedWrite): boolean {
  return kind === 'PodDisruptionBudget' && task !== 'delete';
}
