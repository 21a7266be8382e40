/**
 * Applies `healing.maxReplacementsPerHour`. The limit keeps the operator from deleting data for a cause that a
 * replacement does not fix, so it exempts a member whose data is already gone (view/causes.ts).
 */
import type { RaftClusterStatus } from '../../api/types.ts';
import { MAX_EXEMPTIONS_PER_HOUR } from '../../view/causes.ts';
import { type ClusterView, type Instance, isoTime } from '../../view/cluster-view.ts';
import { diagnose } from '../../view/diagnosis.ts';

const HOUR_MS = 3_600_000;

type Admission =
  /** `replacements` includes the new one. */
  | { readonly kind: 'Admitted'; readonly replacements: NonNullable<RaftClusterStatus['replacements']> }
  | { readonly kind: 'Limited'; readonly why: string };

export function admitReplacement(view: ClusterView, instance: Instance): Admission {
  const { status, spec, nowMs } = view;
  const recent = (status.replacements ?? []).filter(({ at }) => Date.parse(at) > nowMs - HOUR_MS);
  const entry = { name: instance.name, at: isoTime(nowMs) };
  const allowed = spec.healing.maxReplacementsPerHour;
  const own = recent.filter(({ name }) => name === instance.name);
  const exemptions = own.filter(({ isExempt }) => isExempt === true).length;
  // An older CRD drops the marker, so the member's total is bounded too.
  const hasExemptionLeft = exemptions < MAX_EXEMPTIONS_PER_HOUR && own.length < MAX_EXEMPTIONS_PER_HOUR + allowed;
  if (isDataGone(view, instance) && hasExemptionLeft)
    return { kind: 'Admitted', replacements: [...recent, { ...entry, isExempt: true }] };

  const counted = recent.filter(({ isExempt }) => isExempt !== true).length;
  if (counted < allowed) return { kind: 'Admitted', replacements: [...recent, entry] };
  const why = `${counted} replacements in the last hour, and spec.healing.maxReplacementsPerHour is ${allowed}`;
  return { kind: 'Limited', why };
}

function isDataGone(view: ClusterView, instance: Instance): boolean {
  const { exemption } = diagnose(view, instance);
  const disk = instance.volume?.disk;
  const isNodeDeleted = disk?.kind === 'InNode' && disk.isNodeDeleted === true;
  return exemption === 'Always' || (exemption === 'IfNodeDeleted' && isNodeDeleted);
}
