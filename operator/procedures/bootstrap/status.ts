import { reasonOf } from '../../api/plan-text.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no } from '../finding.ts';
import { backupsExist, restoreFailed } from '../restore/status.ts';

export function bootstrapping(facts: Facts): Finding | null {
  if (facts.previous.hasFormed === true) return null;
  const failed = backupsExist(facts) ?? restoreFailed(facts);
  if (failed !== null) return no(failed.reason, failed.message);
  return no('Forming', `The cluster is bootstrapping: ${reasonOf(facts.decision.plan)}.`);
}
