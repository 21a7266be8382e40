/**
 * Explains why a pod's member does not respond, based on the pod's status and Kubernetes warning events (a quota, a
 * limit, a missing Secret). If the operator lacks permission to read events, the explanation tells the user which
 * events to check.
 */

import { isImagePullFailure } from '../api/image-pull.ts';
import { memberContainer, volumeName } from '../api/names.ts';
import { listed } from '../api/sentence.ts';
import type { NodeView, PodView, SchedulingCause, Unschedulable, VolumeView } from '../observe/types.ts';
import type { ClusterView, Instance } from './cluster-view.ts';

export function whyUnresponsive(instance: Pick<Instance, 'name' | 'pod' | 'volume' | 'error' | 'warning'>): string {
  const { name, pod, volume, error, warning } = instance;
  if (pod === null)
    return warning === null
      ? `pod ${name} does not exist yet (${eventsOfSet(name)})`
      : `pod ${name} does not exist yet: ${warning.message}`;
  const problem = storageClassProblem(volume) ?? causeIn(pod);
  if (problem !== null) return problem;
  if (warning !== null) return `pod ${name} cannot start: ${warning.message}`;
  if (pod.phase === 'Pending' && pod.node?.isReady === false) {
    return `pod ${name} cannot start: its node ${pod.node.name} is not ready`;
  }
  if (pod.phase === 'Pending') return `pod ${name} has not started yet (if this persists, check its events)`;
  return `${name} is not responding yet${error === null ? '' : `: ${error}`}`;
}

/** Whether no scheduler has placed or rejected the pod. Kubernetes reports nothing about an unknown scheduler. */
export function awaitsScheduler({ pod, volume }: Instance): boolean {
  return pod?.node === null && pod.unschedulable === null && volume?.phase === 'Bound';
}

/** Whether the pod is waiting for a missing Secret or ConfigMap. A new volume would not fix that. */
export function lacksObject({ warning }: Pick<Instance, 'warning'>): boolean {
  return warning?.cause === 'MissingObject';
}

/** Why no disk is provisioned for a claim. The text names no claim, because all claims share the problem. */
export function storageClassProblem(volume: VolumeView | null): string | null {
  if (volume?.isBlank !== true || volume.storageClass?.isMissing === false) return null;
  const cause =
    volume.storageClass === undefined
      ? 'the claims name no StorageClass: set a default class'
      : `StorageClass ${volume.storageClass.name} does not exist: create it`;
  const retry =
    'if the cluster has no data yet, you can instead recreate it with another spec.storage.storageClassName';
  return `${cause}, or provide PersistentVolumes; ${retry}`;
}

/** Like `problemOf`, but includes states that may pass without intervention. */
function causeIn(pod: PodView): string | null {
  return problemOf(pod) ?? pod.containerProblem?.message ?? exitOf(pod);
}

function exitOf({ name, exitMessage, runtimeFailedMs, fetchError }: PodView): string | null {
  if (fetchError !== undefined) return `pod ${name} cannot fetch the snapshot: ${fetchError}`;
  if (exitMessage === undefined) return null;
  if (runtimeFailedMs === undefined) return `container ${memberContainer} of pod ${name} exits: ${exitMessage}`;
  return `Node.js cannot start in pod ${name} (${exitMessage}): fix the injector or the configuration that causes this, and then delete the pod`;
}

/** The reason that Kubernetes gives for a pod not running, with the relevant spec fields; null if it gives none. */
export function problemOf(pod: PodView): string | null {
  const { name, unschedulable, waitingReason } = pod;
  if (unschedulable !== null)
    return `pod ${name} cannot be scheduled${suggestFields(unschedulable)}: ${unschedulable.message}`;
  if (waitingReason === null) return null;
  if (pod.containerProblem !== undefined) return pod.containerProblem.message;
  if (isImagePullFailure(waitingReason)) return `pod ${name} cannot pull ${imageText(pod)}: ${waitingReason}`;
  if (waitingReason === 'CrashLoopBackOff' && pod.oomKilledMs !== undefined)
    return `pod ${name} keeps exceeding its memory limit (OOMKilled): raise spec.resources.limits.memory`;
  return (waitingReason === 'CrashLoopBackOff' ? exitOf(pod) : null) ?? `pod ${name} cannot start: ${waitingReason}`;
}

function imageText({ image, rewrittenImage }: PodView): string {
  if (rewrittenImage === undefined) return `image ${image}`;
  return `image ${rewrittenImage} (rewritten from ${image} by an admission webhook)`;
}

/** The known reasons why the pods of these members are not running. */
export function problemsOf({ instances }: ClusterView, names: readonly string[]): readonly string[] {
  return instances
    .filter(({ name }) => names.includes(name))
    .flatMap((one) => (one.warning === null ? ((one.pod && causeIn(one.pod)) ?? []) : whyUnresponsive(one)));
}

/**
 * Whether the pod is unschedulable because other pods are in the way. False for other causes, such as a local disk on a
 * drained node.
 */
export function lacksCapacity({ unschedulable }: PodView): boolean {
  return unschedulable?.causes.some((cause) => schedulingCauses[cause].isCapacity) ?? false;
}

const schedulingCauses: Readonly<Record<SchedulingCause, { readonly isCapacity: boolean; readonly field?: string }>> = {
  InsufficientResources: { isCapacity: true, field: 'spec.resources' },
  TooManyPods: { isCapacity: true },
  HostPortTaken: { isCapacity: true },
  AntiAffinity: { isCapacity: true, field: 'spec.scheduling' },
  TopologySpread: { isCapacity: true, field: 'spec.scheduling' },
  NodeSelector: { isCapacity: false, field: 'spec.scheduling' },
  Cordoned: { isCapacity: false },
  UnboundClaim: { isCapacity: false, field: 'spec.storage' },
};

function suggestFields({ causes, missingLabels = [] }: Unschedulable): string {
  if (missingLabels.length > 0)
    return ` (spec.scheduling requires the nodes to be labeled with ${listed(missingLabels)})`;
  const fields = new Set(causes.flatMap((cause) => schedulingCauses[cause].field ?? []));
  return fields.size === 0 ? '' : ` (check ${listed([...fields])})`;
}

/** Whether the operator cannot tell why a pod does not exist or start, and so cannot rule out that its disk is lost. */
export function hasUnknownCause({ pod, volume, warning }: Instance): boolean {
  if (pod === null) return warning === null;
  if (pod.unschedulable === null) return warning?.cause === 'Unknown';
  return pod.unschedulable.causes.length === 0 || volume?.disk.kind === 'NotKnown';
}

/** How a person gives up a member that the operator keeps. */
export function lostDiskAdvice({ name }: Instance): string {
  return `fix the cause or, if its disk is lost, delete its PersistentVolumeClaim ${volumeName(name)} and its pod`;
}

/** @param pod the pod name, which ends in its ordinal */
export function eventsOfSet(pod: string): string {
  return `if this persists, check the events of StatefulSet ${pod.slice(0, pod.lastIndexOf('-'))}`;
}

/**
 * Why a pod must be left alone; null if it need not be. If a volume's member has never responded to this RaftCluster, an
 * added init container may be restoring its files. A new pod would start on incomplete data.
 */
export function fileRestoreBlocker({ cluster }: ClusterView, { pod, volume }: Instance): string | null {
  if (pod?.foreignInitContainer === undefined || volume === null) return null;
  if (volume.clusterId === null || volume.ownerUid === cluster.metadata.uid) return null;
  return `init container ${pod.foreignInitContainer} may be restoring the files of ${pod.name}; if not, delete the pod`;
}

/** Advises how to fence a node that is not ready, to guarantee that nothing runs on it. */
export function nodeFencingAdvice(
  { name, exists, isOutOfService }: NodeView,
  volume: VolumeView | null = null,
): string {
  const caveat =
    volume?.disk.kind === 'InNode'
      ? ' (the last two give up its local disk, so provide a spare node and volume first)'
      : '';
  return exists && !isOutOfService
    ? `bring node ${name} back, taint it with node.kubernetes.io/out-of-service, or delete it${caveat}`
    : `Kubernetes will remove the pod soon because node ${name} is gone`;
}
