/** Builds the plan to show when a reconciliation could not carry out its decision. Pure. */
import type { Plan } from '../decide/types.ts';

/** @param problem the description of the failure; must be the same for every attempt */
export function blockedPlan(plan: Plan, problem: string): Plan {
  const blockers = [...plan.blockers, problem];
  // The members need no action, but a write failed. Report `Wait`, because the progress deadline does not apply to a
  // `Steady` plan.
  if (plan.action === 'Steady') {
    return { action: 'Wait', subject: '', reason: 'a resource that the spec requires could not be written', blockers };
  }
  return { ...plan, blockers };
}
