/** The plan that a pass shows when it could not carry out what it had decided. Pure. */
import type { Plan } from '../decide/types.ts';

/** @param problem a sentence, without parts that differ each time */
export function blockedPlan(plan: Plan, problem: string): Plan {
  const blockers = [...plan.blockers, problem];
  // The members need nothing, but something could not be written. A plan that says Steady would never be overdue.
  if (plan.action === 'Steady') {
    return { action: 'Wait', subject: '', reason: 'a resource that the spec requires could not be written', blockers };
  }
  return { ...plan, blockers };
}
