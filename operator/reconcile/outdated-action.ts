/** Member reports have no resourceVersion, so only their age protects the actions that rely on them. Pure. */

import type { Observed } from '../observe/types.ts';
import { traitsOf } from '../plan/action-table.ts';
import type { Action } from '../plan/actions.ts';

const MAX_REPORT_AGE_MS = 30_000;

/** Why the action needs a new observation; null if it may be performed. */
export function whyOutdated(action: Action, observed: Observed, reportAgeMs: number): string | null {
  if (reportAgeMs <= MAX_REPORT_AGE_MS || !isDisruptive(action, observed)) return null;
  return `the members' reports are over ${MAX_REPORT_AGE_MS / 1000} s old`;
}

/** Whether the action can stop a pod or remove a member. */
function isDisruptive(action: Action, { sets }: Observed): boolean {
  if (!traitsOf(action).mayDisrupt) return false;
  if (action.kind !== 'ScaleSet') return true;
  const set = sets[action.set];
  return set !== null && (action.start > set.start || action.start + action.replicas < set.start + set.replicas);
}
