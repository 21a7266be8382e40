import { isKubeError } from '../../kube/errors.ts';
import { eventKind, type Node, type Pod } from '../../kube/kinds.ts';
import type { KubeApi, Stored } from '../../kube/types.ts';
import { isSuitable } from './node-constraints.ts';
import { exceedsAllocatable } from './requests.ts';

/** The reasons of the events with which Cluster Autoscaler and Karpenter announce a node for a pod. */
const announcements: readonly string[] = ['TriggeredScaleUp', 'Nominated'];

/** Whether an unschedulable pod needs a new node, or is about to get one. */
export async function awaitsNode(
  { metadata: { namespace = '', uid }, spec }: Stored<Pod>,
  nodes: readonly Stored<Node>[],
  api: Pick<KubeApi, 'list'>,
): Promise<boolean> {
  const suitable = nodes.filter((node) => isSuitable(node, spec!));
  if (suitable.length > 0 && suitable.every((node) => exceedsAllocatable(spec!, node))) return true;
  try {
    const { items } = await api.list(eventKind, { namespace, fieldSelector: `regarding.uid=${uid}` });
    return items.some(({ reason = '' }) => announcements.includes(reason));
  } catch (error) {
    if (!isKubeError(error)) throw error;
    // An outage of the Events API must neither stop all reconciliation nor end the wait, whose next step stops a voter.
    return error.code !== 'Forbidden';
  }
}
