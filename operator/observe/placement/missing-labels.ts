/** The scheduler reports that nodes lack the label of a required topology spread, but does not name the label. */
import type { RaftClusterSpec } from '../../api/types.ts';
import { says } from '../pods/message-patterns.ts';
import type { Source } from '../source.ts';
import type { PodView } from '../types.ts';
import { isSuitable } from './node-constraints.ts';
import { listRequiredSpreads } from './spare-nodes.ts';

export async function addMissingLabels(
  pod: PodView,
  { scheduling }: RaftClusterSpec,
  source: Pick<Source, 'nodes'>,
): Promise<PodView> {
  const { unschedulable } = pod;
  if (unschedulable === null || !says(unschedulable.message, 'MissingLabel')) return pod;
  const required = listRequiredSpreads(scheduling).map(({ topologyKey }) => topologyKey);
  const nodes = (await source.nodes()).filter((node) => isSuitable(node, scheduling));
  // Without access to the nodes, any of the labels may be the missing one.
  const missingLabels = required.filter(
    (key) => nodes.length === 0 || nodes.some(({ metadata }) => metadata.labels?.[key] === undefined),
  );
  return { ...pod, unschedulable: { ...unschedulable, missingLabels } };
}
