/**
 * Determines each StatefulSet's proven pod template: the last one with which all of its members were healthy. The
 * StatefulSet controller recreates pods without asking the operator, so a StatefulSet holds that template whenever no
 * trial or repair needs the new one.
 */
import type { SetName } from '../api/names.ts';
import type { ProvenTemplate } from '../observe/types.ts';
import { type ClusterView, type Instance, instancesOf, quorumOf } from './cluster-view.ts';
import { findInvalidSettings } from './invalid-settings.ts';
import { dataFormatOf, hibernatesWithOldRelease, otherVersion } from './upgrade-path.ts';

/** Null if no template is known to run with the cluster's data. */
export function findProvenTemplate(view: ClusterView, set: SetName): ProvenTemplate | null {
  return findOwnTemplate(view, borrowsTemplate(view, set) ? 'Voters' : set);
}

/** The first read replicas usually start with the new template. If that is invalid, they get the voters' proven one. */
export function borrowsTemplate(view: ClusterView, set: SetName): boolean {
  return set === 'Readers' && findInvalidSettings(view) !== null && findOwnTemplate(view, set) === null;
}

function findOwnTemplate(view: ClusterView, set: SetName): ProvenTemplate | null {
  const live = view.sets[set];
  if (live === null || hibernatesWithOldRelease(view)) return null;
  // Without read replicas, no member could prove a new template for their StatefulSet.
  if (set === 'Readers' && live.replicas === 0 && view.target.Readers === 0) return null;
  const members = instancesOf(view, set).filter(({ member }) => member !== null);
  const settled = members.filter((instance) => remainingReadyMs(view, instance) === 0);
  const proven =
    prove(view, view.observed.templateHashes[set], settled, members.length) ??
    live.proven ??
    // A borrowed template is not saved. Operators before 0.5.0 saved none, and may have left one that does not run.
    (live.snapshot === null ? prove(view, live.templateHash, members, quorumOf(members.length)) : null);
  return proven === null || isTooOldForData(view, set, proven) ? null : proven;
}

/** Null unless `needed` of the witnesses serve with the template. */
function prove(
  view: ClusterView,
  hash: string | null,
  witnesses: readonly Instance[],
  needed: number,
): ProvenTemplate | null {
  const formats = witnesses
    .filter((witness) => witness.pod?.templateHash === hash && isServing(witness))
    .filter((witness) => otherVersion(view, witness) === null)
    .map(({ status }) => status!.format);
  return hash !== null && formats.length >= Math.max(1, needed) ? { hash, format: Math.min(...formats) } : null;
}

/** An upgrade has raised the data format, so the proven image can no longer open the data. */
function isTooOldForData(view: ClusterView, set: SetName, { hash, format }: ProvenTemplate): boolean {
  if (format < (dataFormatOf(view) ?? 0)) return true;
  return instancesOf(view, set).some(
    ({ pod, status }) => pod?.templateHash === hash && status?.reason === 'NewerFormat',
  );
}

/** Whether the spec has a new template, and the members can return to a proven one. Otherwise it applies directly. */
export function needsTrials(view: ClusterView, set: SetName): boolean {
  const { spec, status, instances, observed } = view;
  const hasData = status.hasFormed === true || instances.some(({ volume }) => volume?.clusterId != null);
  // With manual updates, a drain or a scale-out must not give an invalid template to a pod either.
  const isLeftToUser = spec.updateStrategy.type === 'Manual' && findInvalidSettings(view) === null;
  if (isLeftToUser || !hasData) return false;
  const proven = findProvenTemplate(view, set);
  return proven !== null && proven.hash !== observed.templateHashes[set];
}

/** Whether the member's pod has the new template, and could return to the proven one. */
export function runsNewTemplate(view: ClusterView, { pod, set, isOutdated }: Instance): boolean {
  return pod !== null && pod.deletionDueMs === null && !isOutdated && needsTrials(view, set);
}

export function runsProvenTemplate(view: ClusterView, { pod, set }: Instance): boolean {
  const proven = findProvenTemplate(view, set);
  return proven !== null && pod?.templateHash === proven.hash;
}

export function isServing({ isHealthy, pod }: Instance): boolean {
  return isHealthy && pod?.isReady === true;
}

/** How much longer a ready pod must stay ready to satisfy `minReadySeconds`. */
export function remainingReadyMs({ spec, nowMs }: ClusterView, { pod }: Instance): number {
  return Math.max(0, (pod?.readyChangedMs ?? nowMs) + spec.updateStrategy.minReadySeconds * 1000 - nowMs);
}
