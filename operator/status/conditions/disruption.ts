/**
 * DisruptionBudget and DrainBlocked: how many voters must stay available during a node drain, and which pods cannot be
 * evicted now.
 */

import { isOfBudget } from '../../api/refused-write.ts';
import { listed, verb } from '../../api/sentence.ts';
import type { ObservedInstance } from '../../observe/types.ts';
import { type Finder, no, yes } from '../../procedures/finding.ts';

export const disruptionBudget: Finder = ({ observed, cluster, decision, voters }) => {
  const { minAvailable } = decision.desired;
  if (cluster.spec.disruption.mode === 'Disabled') {
    return no('Disabled', 'spec.disruption.mode is Disabled: a drain can break quorum.');
  }
  if (minAvailable === null) {
    return cluster.spec.replicas === 0
      ? no('Hibernating', 'There are no pods to protect.')
      : no('TooFewVoters', 'With fewer than three voters, a drain interrupts writes until the evicted pod is back.');
  }
  const refused = observed.refused.find(isOfBudget);
  if (refused !== undefined) {
    return no(
      'Refused',
      `Could not ${refused.task} the PodDisruptionBudget, so healthy voters are not restarted: ${refused.errorMessage}`,
    );
  }
  if (observed.pdb === null) return no('Missing', 'The PodDisruptionBudget does not exist yet.');
  return yes(
    'QuorumKept',
    `Drains leave at least ${minAvailable} of ${Math.max(minAvailable, voters.names.length || voters.wanted)} voters running.`,
  );
};

export const drainBlocked: Finder = (facts) => {
  const { observed, voters } = facts;
  const waiting = observed.instances.filter(waitsToStop);
  if (waiting.length > 0) {
    const names = waiting.map(({ name }) => name);
    return yes(
      'QuorumCritical',
      `${listed(names)} ${verb(names, 'is', 'are')} delaying shutdown for a limited time: without ` +
        `${verb(names, 'it', 'them')} the cluster has no quorum.`,
    );
  }
  const { pdb } = observed;
  const draining = observed.instances.filter(
    ({ name, pod }) => pod?.node?.isCordoned === true && pod.deletionDueMs === null && voters.names.includes(name),
  );
  if (pdb === null || pdb.disruptionsAllowed > 0 || draining.length === 0) {
    return no('NotBlocked', 'This cluster is not blocking any drain.');
  }
  const pods = draining.map(({ name, pod }) => `${name} on ${pod?.node?.name}`);
  const unavailable = voters.names.filter((name) => !voters.ready.includes(name));
  return yes(
    'BudgetSpent',
    `${listed(pods)} cannot be evicted: ${pdb.minAvailable} voters must stay available` +
      (unavailable.length === 0 ? '.' : `, and ${listed(unavailable)} ${verb(unavailable, 'is', 'are')} not ready.`),
  );
};

/** Whether the pod is terminating and its preStop hook is delaying shutdown to preserve quorum. */
function waitsToStop({ pod, report }: ObservedInstance): boolean {
  return pod?.deletionDueMs != null && report?.kind === 'Responded' && report.status.quorum_critical === true;
}
