/** Builds the plan to show when a reconciliation could not carry out its decision. Pure. */
import type { Plan } from '../decide/types.ts';

/** @param problem a sentence that does not vary between attempts */
export function blockedPlan(plan: Plan, problem: string): Plan {
  const blockers = [...plan.blockers, problem];
  // The members need no action, but a write failed. A Steady plan would never exceed the progress deadline.
  if (plan.action === 'Steady') {
    return { action: 'Wait', subject: '', reason: 'a resource that the spec requires could not be written', blockers };
  }
  return { ...plan, blockers };
}
