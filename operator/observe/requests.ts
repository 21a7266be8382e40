/** Compares resource requests with those of the proven template, and with the size of a node. */
import { memberContainer } from '../api/names.ts';
import { quantityValue } from '../api/quantity.ts';
import { readSavedTemplate } from '../api/saved-template.ts';
import type { RaftClusterSpec } from '../api/types.ts';
import type { Container, Node, PodSpec, StatefulSet } from '../kube/kinds.ts';

/** Whether the member or a sidecar requests more of any resource than in the StatefulSet's proven template. */
export function hasRaisedRequest(
  { resources, podTemplate }: RaftClusterSpec,
  set: Pick<StatefulSet, 'metadata'>,
): boolean {
  const proven = readSavedTemplate(set.metadata?.annotations)?.template.spec.containers;
  if (proven === undefined) return false;
  const wanted = [{ name: memberContainer, resources }, ...podTemplate.sidecars] as readonly Container[];
  return wanted.some((container) =>
    exceeds(container, readRequests(proven.find(({ name }) => name === container.name))),
  );
}

/** Whether one of the pod's containers would not fit even on the empty node. */
export function exceedsAllocatable({ containers, initContainers = [] }: PodSpec, { status }: Node): boolean {
  const allocatable = status?.allocatable;
  return allocatable !== undefined && [...initContainers, ...containers].some((one) => exceeds(one, allocatable));
}

type Quantities = Readonly<Record<string, string | number>>;

function exceeds(container: Container, bounds: Quantities): boolean {
  const parse = (quantity: string | number = 0): number => quantityValue(String(quantity)) ?? 0;
  return Object.entries(readRequests(container)).some(([name, quantity]) => parse(quantity) > parse(bounds[name]));
}

/** Kubernetes uses the limit for a missing request. */
function readRequests(container: Container | undefined): Quantities {
  return { ...container?.resources?.limits, ...container?.resources?.requests };
}
