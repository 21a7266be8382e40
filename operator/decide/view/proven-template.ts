/**
 * Determines each StatefulSet's proven pod template: the last one with which all of its members were healthy. The
 * StatefulSet controller recreates pods without asking the operator, so a StatefulSet holds that template whenever no
 * trial needs the spec's.
 */
import type { SetName } from '../../api/names.ts';
import type { Rollout } from '../../api/status.ts';
import type { ProvenTemplate } from '../../observe/types.ts';
import { type ClusterView, type Instance, instancesOf, quorumOf, setNames } from './cluster-view.ts';
import { digest } from './digest.ts';
import { dataFormatOf, otherVersion } from './upgrade-path.ts';

/** Null if no template is known to run with the cluster's data. */
export function findProvenTemplate(view: ClusterView, set: SetName): ProvenTemplate | null {
  const live = view.sets[set];
  const instances = instancesOf(view, set);
  if (live === null || (set === 'Readers' && live.replicas === 0 && view.target.Readers === 0)) return null;
  const members = instances.filter(({ member }) => member !== null);
  const prove = (hash: string | null, witnesses: readonly Instance[], needed: number): ProvenTemplate | null => {
    const formats = witnesses
      .filter((one) => one.pod?.templateHash === hash && isServing(one) && otherVersion(view, one) === null)
      .map(({ status }) => status!.format);
    return hash !== null && formats.length >= Math.max(1, needed) ? { hash, format: Math.min(...formats) } : null;
  };
  const settled = members.filter((one) => remainingReadyMs(view, one) === 0);
  const proven =
    prove(view.observed.templateHashes[set], settled, members.length) ??
    live.proven ??
    // Operators before 0.5.0 saved no template, and may have left one that does not run.
    (live.snapshot === null ? prove(live.templateHash, members, quorumOf(members.length)) : null);
  if (proven === null || proven.format < (dataFormatOf(view) ?? 0)) return null;
  const isTooOld = ({ pod, status }: Instance): boolean =>
    pod?.templateHash === proven.hash && status?.reason === 'NewerFormat';
  return instances.some(isTooOld) ? null : proven;
}

/** The hash of the template to return to if the spec's fails; null if the spec applies directly. */
export function findFallback(view: ClusterView, set: SetName): string | null {
  const { spec, status, instances, observed } = view;
  const hasData = status.hasFormed === true || instances.some(({ volume }) => volume?.clusterId != null);
  if (spec.updateStrategy.type === 'Manual' || !hasData) return null;
  const hash = findProvenTemplate(view, set)?.hash ?? null;
  return hash === observed.templateHashes[set] ? null : hash;
}

/** The state of the trials of the spec's template; null if it needs none. An edit or a requested restart resets it. */
export function currentRollout(view: ClusterView): Rollout | null {
  if (setNames.every((set) => findFallback(view, set) === null)) return null;
  const { observed, sets, status } = view;
  const revision = digest(observed.templateHashes.Voters, ...setNames.map((set) => sets[set]?.restartedAt));
  return status.rollout?.revision === revision ? status.rollout : { revision };
}

/** Whether the member's pod has the spec's template, and that template is not proven yet. */
export function runsCandidate(view: ClusterView, { pod, set, isOutdated }: Instance): boolean {
  return pod !== null && pod.deletionDueMs === null && !isOutdated && findFallback(view, set) !== null;
}

/** Whether the pod has the proven template, and the spec offers no other that might still help. */
export function isTemplateRuledOut(view: ClusterView, { pod, set }: Instance): boolean {
  const proven = findProvenTemplate(view, set);
  if (proven === null || pod?.templateHash !== proven.hash) return false;
  return proven.hash === view.observed.templateHashes[set] || currentRollout(view)?.failedRepair !== undefined;
}

export function isServing({ isHealthy, pod }: Instance): boolean {
  return isHealthy && pod?.isReady === true;
}

/** How much longer a ready pod must stay ready to satisfy `minReadySeconds`. */
export function remainingReadyMs({ spec, nowMs }: ClusterView, { pod }: Instance): number {
  return Math.max(0, (pod?.readyChangedMs ?? nowMs) + spec.updateStrategy.minReadySeconds * 1000 - nowMs);
}
