/** Sets the ordinal range of a StatefulSet. */
import type { SetName } from '../../api/names.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { action, type Outcome } from '../rule.ts';

/** Returns null if the StatefulSet already runs these ordinals or does not exist. */
export function scaleSet(
  view: ClusterView,
  set: SetName,
  { start = 0, replicas }: { readonly start?: number; readonly replicas: number },
  reason: string,
): Outcome | null {
  const live = view.sets[set];
  if (live === null || (live.replicas === replicas && live.start === start)) return null;
  const { resourceVersion } = live;
  return action({ kind: 'ScaleSet', set, replicas, start, resourceVersion }, view.cluster.metadata.name, reason);
}
