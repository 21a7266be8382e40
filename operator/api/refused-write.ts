/** A write that the API server refuses, and its user-facing messages. */
import { wholeSentence } from './sentence.ts';

/**
 * An object that the operator cannot write because of an admission webhook, a quota, RBAC or a missing CRD. Actions on
 * members and volumes do not use this type. Work that does not depend on the object continues.
 */
export type RefusedWrite = {
  /** Kind and name of the object. */
  readonly kind: string;
  readonly name: string;
  readonly task: 'create' | 'change' | 'revert' | 'delete' | 'issue' | 'label' | 'protect' | 'annotate';
  /** The API server's message, without parts that vary between attempts. */
  readonly errorMessage: string;
  /** Advice for the user, as a sentence. */
  readonly advice: string;
};

/** The refusal as an entry of `status.plan.blockers`. */
export function refusalText({ kind, name, task, errorMessage }: RefusedWrite): string {
  return `could not ${task} ${kind} ${name}: ${errorMessage}`;
}

/** The refusal as a sentence, followed by the advice. */
export function refusalWithAdvice(refused: RefusedWrite): string {
  return `${wholeSentence(refusalText(refused))} ${refused.advice}`;
}

/**
 * Whether the refusal leaves the PodDisruptionBudget out of date. A refused deletion of the budget does not count,
 * because the budget then still exists and protects the voters.
 */
export function isOfBudget({ kind, task }: RefusedWrite): boolean {
  return kind === 'PodDisruptionBudget' && task !== 'delete';
}
