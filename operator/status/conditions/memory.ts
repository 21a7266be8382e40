/** MemorySufficient: a warning that members were OOMKilled, or that their memory limit makes that likely. */
import { quantityValue } from '../../api/quantity.ts';
import { listed, verb } from '../../api/sentence.ts';
import type { Facts } from '../../procedures/facts.ts';
import { type Finder, type Finding, no, yes } from '../../procedures/finding.ts';

/**
 * The recommended minimum memory limit. An empty member needs about 195 MiB under load. The CRD still accepts 128Mi,
 * because existing manifests may use it.
 */
const RECOMMENDED_MIB = 256;
const DAY_MS = 86_400_000;

export const memorySufficient: Finder = (facts) =>
  oomKills(facts, DAY_MS) ?? lowLimit(facts) ?? yes('Sufficient', 'No member was OOMKilled in the last day.');

/**
 * Reports the members that were OOMKilled in the last `withinMs`. Kubernetes forgets an OOM kill when the pod is
 * replaced, for example after a change of the limit.
 */
export function oomKills({ observed: { instances, nowMs } }: Facts, withinMs: number): Finding | null {
  const names = instances
    .filter(({ pod }) => pod?.oomKilledMs !== undefined && nowMs - pod.oomKilledMs < withinMs)
    .map(({ name }) => name);
  if (names.length === 0) return null;
  return no(
    'OOMKilled',
    `${listed(names)} ran out of memory and ${verb(names, 'was', 'were')} OOMKilled. Raise spec.resources.limits.memory.`,
  );
}

function lowLimit({ cluster, observed }: Facts): Finding | null {
  const ofPods = observed.instances.flatMap(({ pod }) => pod?.memoryLimit ?? []);
  const limits = ofPods.length > 0 ? ofPods : [cluster.spec.resources.limits?.['memory'] ?? ''];
  const limit = limits.find(
    (one) => (quantityValue(String(one)) ?? Number.POSITIVE_INFINITY) < RECOMMENDED_MIB * 2 ** 20,
  );
  if (limit === undefined) return null;
  return no(
    'LimitTooLow',
    `With a memory limit of ${limit}, a burst of writes can get several members OOMKilled at once. Set spec.resources.limits.memory to at least ${RECOMMENDED_MIB}Mi.`,
  );
}
