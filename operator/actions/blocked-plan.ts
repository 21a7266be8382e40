/** Builds the `status.plan` to show when a reconciliation could not carry out its decision. Pure. */
import type { Plan } from '../plan/decision.ts';

/** @param problem describes the failure. The text must be the same for every attempt. */
export function blockedPlan(plan: Plan, problem: string): Plan {
  const blockers = [...plan.blockers, problem];
  // The members need no action (`Steady`), but a write failed. Report `Wait` instead, so that
  // `spec.progressDeadlineSeconds` applies to the failure.
  if (plan.action === 'Steady') {
    return { action: 'Wait', subject: '', reason: 'a resource that the spec requires could not be written', blockers };
  }
  return { ...plan, blockers };
}
