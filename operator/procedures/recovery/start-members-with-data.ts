/**
 * Starts every pod whose volume holds member data. Without a quorum the membership is unknown, so the volumes determine
 * which pods must run.
 */

import { type ClusterView, endOfData, setNames } from '../../view/cluster-view.ts';
import { scaleSet } from '../membership/scale-statefulset.ts';
import type { Outcome } from '../rule.ts';

/** Returns null if the StatefulSets already cover all of these pods. */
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
