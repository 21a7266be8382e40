/** A finding is a condition without its transition time, which `statusOf` adds. */

import { wholeSentence } from '../api/sentence.ts';
import type { Condition } from '../api/types.ts';
import type { Facts } from './facts.ts';

export type Finding = Pick<Condition, 'status' | 'reason' | 'message'>;

/** Determines one type of condition. */
export type Finder = (facts: Facts) => Finding;

export const yes = (reason: string, message: string): Finding => ({ status: 'True', reason, message });
export const no = (reason: string, message: string): Finding => ({ status: 'False', reason, message });
export const unknown = (reason: string, message: string): Finding => ({ status: 'Unknown', reason, message });

/** Copies another condition's reason and message, with status True. Null unless the reason is one of `reasons`. */
export function becauseOf({ reason, message }: Finding, reasons: readonly string[]): Finding | null {
  return reasons.includes(reason) ? yes(reason, message) : null;
}

export function falseOf(finding: Finding): Finding | null {
  return finding.status === 'False' ? finding : null;
}

/** What the operator is waiting for, as the first sentence of the condition's message. Empty if it is not waiting. */
export function causeOf({ decision: { plan } }: Facts): string {
  return plan.action === 'Wait' ? `${wholeSentence(plan.reason)} ` : '';
}
