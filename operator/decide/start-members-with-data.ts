/**
 * Starts every pod whose volume has a member's data. Without a quorum nobody knows the members, but their volumes show
 * where their data is, so none of these pods may be missing.
 */
import { type ClusterView, endOfData, setNames } from './cluster-view.ts';
import type { Outcome } from './rule.ts';
import { scaleSet } from './scale-statefulset.ts';

/** Sets the ordinals that run; null when the StatefulSets let each of these pods run already. */
export function startMembersWithData(view: ClusterView): Outcome | null {
  for (const set of setNames) {
    const live = view.sets[set];
    if (live === null) continue;
    const replicas = Math.max(live.start + live.replicas, endOfData(view, set));
    const scaled = scaleSet(view, set, { replicas }, 'members with data must run');
    if (scaled !== null) return scaled;
  }
  return null;
}
