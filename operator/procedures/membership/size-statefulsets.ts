/**
 * Scales each StatefulSet so that it runs the desired number of pods and also the pod of every current member, which
 * ensures that no voter stops. This rule also reverts external scaling.
 */
import type { SetName } from '../../api/names.ts';
import {
  type ClusterView,
  type ConfiguredView,
  endOfMembers,
  instancesOf,
  isForeign,
  setNames,
} from '../../view/cluster-view.ts';
import { isServing } from '../../view/proven-template.ts';
import { isDelayed, readRollout } from '../../view/rollout-state.ts';
import { foreignVolumeProblem } from '../identity/foreign-volumes.ts';
import { action, firstOf, note, type Outcome, type Rule, SOON_MS, skip } from '../rule.ts';

export const sizeSets: Rule<ConfiguredView> = (view) => firstOf(setNames.map((set) => size(view, set)));

function size(view: ClusterView, set: SetName): Outcome {
  const live = view.sets[set];
  const wanted = Math.max(limitGrowth(view, set), endOfMembers(view, set));
  if (live === null) {
    return wanted === 0 ? skip : note('a StatefulSet is being created', SOON_MS);
  }
  const obstacle = firstObstacle(view, set, live.start + live.replicas, wanted);
  const replicas = obstacle?.ordinal ?? wanted;
  const { resourceVersion } = live;
  if (live.replicas !== replicas || live.start !== 0) {
    return action(
      { kind: 'ScaleSet', set, replicas, start: 0, resourceVersion },
      view.cluster.metadata.name,
      replicas > live.replicas || live.start !== 0 ? 'the members need pods' : 'the removed pods hold no members',
    );
  }
  return obstacle === null ? skip : note(obstacle.why, obstacle.requeueAfterMs);
}

/**
 * The target size, without the additional pods that have not started, for as long as a rollout has a member down. Those
 * pods would take the capacity that the member needs to return.
 */
function limitGrowth(view: ClusterView, set: SetName): number {
  const rollout = readRollout(view);
  const isReverting =
    isDelayed(view, rollout.history.backoff) && view.instances.some((one) => one.member !== null && !isServing(one));
  if (rollout.kind !== 'Trial' && !isReverting) return view.target[set];
  return Math.max(
    0,
    ...instancesOf(view, set).map(({ isWanted, pod, ordinal }) => (isWanted && pod?.node != null ? ordinal + 1 : 0)),
  );
}

/** The first ordinal that must not start yet, because its pod would mount a leftover volume. */
function firstObstacle(
  view: ClusterView,
  set: SetName,
  from: number,
  to: number,
): { readonly ordinal: number; readonly why: string; readonly requeueAfterMs: number | null } | null {
  for (const { ordinal, volume, member, name } of instancesOf(view, set)) {
    if (ordinal < from || ordinal >= to || volume === null || member !== null) continue;
    if (volume.isTerminating) {
      return { ordinal, why: `${name} starts after volume ${volume.name} is deleted`, requeueAfterMs: SOON_MS };
    }
    if (isForeign(volume)) return { ordinal, why: foreignVolumeProblem(view, volume), requeueAfterMs: null };
    if (volume.isReleased) {
      const why = `volume ${volume.name} was retained after a scale-down: delete it to let ${name} start`;
      return { ordinal, why, requeueAfterMs: null };
    }
  }
  return null;
}
