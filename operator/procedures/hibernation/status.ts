/** The findings about a cluster that stops for a hibernation, hibernates or resumes. */
import { isLeaving } from '../../api/deletion.ts';
import { listed, verb, wholeSentence } from '../../api/sentence.ts';
import { endangeredData } from '../../view/last-copy.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no } from '../finding.ts';

/** Whether all pods are stopped because the spec asks for it: a cluster that hibernates overnight is not stuck. */
export function isHibernated({ observed, cluster, previous }: Facts): boolean {
  if (cluster.spec.replicas > 0 || previous.hibernation === undefined || isLeaving(cluster)) return false;
  return observed.instances.every(({ pod }) => pod === null);
}

export function stopping({ cluster, observed, view, decision }: Facts): Finding | null {
  if (cluster.spec.replicas > 0) return null;
  if (endangeredData(view) !== null) return no('Stopping', wholeSentence(decision.plan.reason));
  const pods = observed.instances.filter(({ pod }) => pod !== null).map(({ name }) => name);
  if (pods.length === 0) return null;
  return no('Stopping', `spec.replicas is 0: ${listed(pods)} ${verb(pods, 'is', 'are')} stopping.`);
}

/** Null while the gate keeps the pods running, because they hold the last copy of the data. */
export function hibernating({ cluster, view }: Facts): Finding | null {
  if (cluster.spec.replicas > 0 || endangeredData(view) !== null) return null;
  return no('Hibernating', 'spec.replicas is 0: the pods are stopped, and the volumes are retained.');
}

/** For a cluster without a quorum. */
export function resuming({ cluster, previous }: Facts): Finding | null {
  if (previous.hibernation === undefined || cluster.spec.replicas === 0) return null;
  return no('Waking', 'The members are starting on existing volumes, and have no quorum yet.');
}
