/** Compares resource requests with those of the proven template, and with the size of a node. */
import { memberContainer } from '../../api/names.ts';
import { quantityValue } from '../../api/quantity.ts';
import { readSavedTemplate } from '../../api/saved-template.ts';
import type { RaftClusterSpec } from '../../api/types.ts';
import type { Container, Node, PodSpec, StatefulSet } from '../../kube/kinds.ts';

/** Whether any container requests more of any resource than in the StatefulSet's proven template. */
export function hasRaisedRequest(
  { resources, podTemplate }: RaftClusterSpec,
  set: Pick<StatefulSet, 'metadata'>,
): boolean {
  const pod = readSavedTemplate(set.metadata?.annotations)?.template.spec;
  if (pod === undefined) return false;
  const proven = [...pod.containers, ...(pod.initContainers ?? [])];
  const wanted = [
    { name: memberContainer, resources },
    ...podTemplate.sidecars,
    ...(podTemplate.initContainers ?? []),
  ] as readonly Container[];
  return wanted.some((container) =>
    exceeds([container], readRequests(proven.find(({ name }) => name === container.name))),
  );
}

/** Whether the pod would not fit even on the empty node. */
export function exceedsAllocatable({ containers, initContainers = [] }: PodSpec, { status }: Node): boolean {
  const allocatable = status?.allocatable;
  const concurrent = [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')];
  const phases = [...initContainers.map((container) => [container]), concurrent];
  return allocatable !== undefined && phases.some((phase) => exceeds(phase, allocatable));
}

type Quantities = Readonly<Record<string, string | number>>;

/** Whether the containers together request more of any resource. */
function exceeds(containers: readonly Container[], bounds: Quantities): boolean {
  // Thousandths add up exactly.
  const parse = (quantity: string | number = 0): number => Math.round(1000 * (quantityValue(String(quantity)) ?? 0));
  const requests = containers.map(readRequests);
  return requests
    .flatMap(Object.keys)
    .some((name) => requests.reduce((sum, request) => sum + parse(request[name]), 0) > parse(bounds[name]));
}

/** Kubernetes uses the limit for a missing request. */
function readRequests(container: Container | undefined): Quantities {
  return { ...container?.resources?.limits, ...container?.resources?.requests };
}
