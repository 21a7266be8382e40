/** Compares claims and claim templates with the spec, and decides which StatefulSets must be recreated. Pure. */
import { setName } from '../../operator/api/names.ts';
import { quantityValue } from '../../operator/api/quantity.ts';
import { listed, verb } from '../../operator/api/sentence.ts';
import type { VolumeView } from '../../operator/observe/types.ts';
import type { ClusterView, Instance } from '../../operator/view/cluster-view.ts';
import type { ClaimTemplate, Situation } from './situation.ts';

/** Unlike the operator's `hasOtherClass`, this compares with the default class if the spec names none. */
export function differsFromNewClaims({ storage }: Situation, volume: VolumeView): boolean {
  return storage.name !== null && (volume.storageClass?.name ?? '') !== storage.name;
}

/** The member's claim template, if it has another class than the spec. */
export function findOtherClassTemplate({ view, templates }: Situation, { set }: Instance): ClaimTemplate | undefined {
  return templates.find((one) => one.set === set && one.className !== view.spec.storage.storageClassName);
}

/** The class that the members are leaving; null if their successors get the same one. */
export function findPreviousClass(situation: Situation, targets: readonly Instance[]): string | null {
  const { view, storage, templates } = situation;
  // The default class is unknown, so only a template can show that the spec has named another.
  if (storage.name === null) return templates.find(({ className }) => className !== undefined)?.className ?? null;
  const leaving = [...targets, ...view.instances].find(
    ({ isMember, volume }) => isMember && volume !== null && differsFromNewClaims(situation, volume),
  );
  return leaving === undefined ? null : (leaving.volume!.storageClass?.name ?? '');
}

export function describeClass(name: string | null): string {
  if (name === null) return 'the default StorageClass';
  return name === '' ? 'no StorageClass' : `StorageClass ${name}`;
}

/**
 * The templates whose StatefulSets are recreated. Another class requires that. A larger size or new labels only make it
 * preferable, so they never cause a refusal.
 */
export function listOutdatedTemplates({ view, templates }: Situation): readonly ClaimTemplate[] {
  const { storageClassName, claimLabels = {} } = view.spec.storage;
  const isImprovable = ({ requestedBytes, labels }: ClaimTemplate): boolean =>
    requestedBytes < specifiedBytes(view) || Object.entries(claimLabels).some(([key, value]) => labels[key] !== value);
  return templates.filter(
    (template) =>
      template.className !== storageClassName || (isImprovable(template) && recreationRefusal(view) === null),
  );
}

/** A StatefulSet holds the proven pod template, and its successor would get the spec's. */
export function recreationRefusal({ cluster, status, instances }: ClusterView): string | null {
  const problem = `the StatefulSets of ${cluster.metadata.name} must be recreated, which would lose the proven pod template`;
  if (status.failedTemplate !== undefined)
    return `${problem}, and the new one has failed (${status.failedTemplate.message}): revert or fix the spec first`;
  const outdated = instances.filter(({ isOutdated }) => isOutdated).map(({ name }) => name);
  if (status.rollout === undefined && outdated.length === 0) return null;
  const cause =
    outdated.length === 0
      ? 'a rollout is in progress'
      : `${verb(outdated, 'pod', 'pods')} ${listed(outdated)} ${verb(outdated, 'is', 'are')} outdated`;
  return `${problem}, and ${cause}: finish or revert the rollout first`;
}

/** Why no StatefulSet would create a pod and its claim now; null if all are in place and have adopted their pods. */
export function missingSetRefusal({ view, templates }: Situation): string | null {
  const set = (['Voters', 'Readers'] as const).find((one) => {
    const live = view.sets[one];
    if (live === null) return view.target[one] > 0;
    return live.isTerminating || !live.isObserved || !templates.some(({ setUid }) => setUid === live.uid);
  });
  return set === undefined
    ? null
    : `StatefulSet ${setName(view.cluster.metadata.name, set)} is being recreated or updated: wait for the operator`;
}

/** The size that the member's new claim requests. */
export function requestedBytesOf(situation: Situation, { set }: Instance): number {
  const template = situation.templates.find((one) => one.set === set);
  const isKept = template !== undefined && !listOutdatedTemplates(situation).includes(template);
  return isKept ? template.requestedBytes : specifiedBytes(situation.view);
}

export function specifiedBytes({ spec }: ClusterView): number {
  return quantityValue(spec.storage.size) ?? 0;
}
