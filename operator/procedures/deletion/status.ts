import { isLeaving } from '../../api/deletion.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no } from '../finding.ts';

export function deleting({ cluster, decision }: Facts): Finding | null {
  return isLeaving(cluster) ? no('Deleting', `The RaftCluster is being deleted: ${decision.plan.reason}.`) : null;
}
