/** Reads the stored pods of a simulation. */
import { labels, volumeName } from '../../../operator/api/names.ts';
import { quantityValue } from '../../../operator/api/quantity.ts';
import { restoreDirectory } from '../../../operator/api/restore.ts';
import type { Pod } from '../../../operator/kube/kinds.ts';
import type { Fields, Live, ObjectStore } from './object-store.ts';
import { NAMESPACE } from './stored-cluster.ts';

/** @param pod a pod or a pod template */
export function podSpec(pod: Fields): NonNullable<Pod['spec']> {
  return pod['spec'] as NonNullable<Pod['spec']>;
}

export function podStatus(pod: Live): NonNullable<Pod['status']> {
  return pod['status'] ?? {};
}

export function isPodReady(pod: Live | null): boolean {
  if (pod === null || pod.metadata.deletionTimestamp !== undefined) return false;
  return podStatus(pod).conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;
}

export function podImage(pod: Fields): string {
  return podSpec(pod).containers[0]?.image ?? '';
}

export function requestedMillicores(pod: Fields): number {
  return Math.round(1000 * (quantityValue(podSpec(pod).containers[0]?.resources?.requests?.['cpu'] ?? '0') ?? 0));
}

/** False for the pod of a Job. */
export function isMemberPod({ metadata }: Live): boolean {
  return metadata.labels?.[labels.set] !== undefined;
}

/** model-backups.ts runs this pod, in place of the Deployment controller, the scheduler and the kubelet. */
export function isRestorePod({ metadata }: Live): boolean {
  return metadata.labels?.[labels.task] === 'restore';
}

export function memberPods(store: ObjectStore): Live[] {
  return store.list('Pod').filter(isMemberPod);
}

export function hasSnapshot(pod: Live): boolean {
  return JSON.stringify(pod['spec']).includes(`"${restoreDirectory}"`);
}

export function hasFinished(pod: Live): boolean {
  return ['Succeeded', 'Failed'].includes(podStatus(pod).phase ?? '');
}

export function findClaim(store: ObjectStore, podName: string): Live | null {
  return store.get('PersistentVolumeClaim', NAMESPACE, volumeName(podName));
}

/** The pods that keep a deleted claim from disappearing. */
export function claimHolders(store: ObjectStore): Live[] {
  return memberPods(store).filter(({ metadata }) => findClaim(store, metadata.name)?.metadata.deletionTimestamp);
}
