/** Extracts the pod and node fields that decisions depend on. */

import { hasCertificateArgument } from '../../api/client-certificates.ts';
import { annotations, labels, memberContainer } from '../../api/names.ts';
import { readRestartRequest } from '../../api/restart-request.ts';
import { fetchContainer } from '../../api/restore.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import type { Node, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { NodeView, PodView } from '../types.ts';
import { containerProblemOf } from './container-problem.ts';
import { findFetchError } from './fetch-error.ts';
import { fetchedSnapshot } from './fetched-snapshot.ts';
import { says } from './message-patterns.ts';
import { classifyUnschedulable } from './pod-causes.ts';
import { advancedMsOf } from './pod-start.ts';
import { findRuntimeError } from './runtime-error.ts';

/** A Node object. `NotKnown`: the operator may not read nodes. */
export type NodeObject = Stored<Node> | 'Absent' | 'NotKnown';

const outOfServiceTaint = 'node.kubernetes.io/out-of-service';
/** Taints that announce an eviction. Autoscalers set them before removing a node, and may not cordon it. */
const drainTaints: ReadonlySet<string> = new Set([
  'ToBeDeletedByClusterAutoscaler',
  'karpenter.sh/disrupted',
  // Karpenter before 1.0 uses this one.
  'karpenter.sh/disruption',
]);

export function podView(pod: Stored<Pod>, node: NodeObject, restoreUrl?: string): PodView {
  const { metadata, spec, status } = pod;
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  const container = spec?.containers.find(({ name }) => name === memberContainer);
  const containerStatus = status?.containerStatuses?.find(({ name }) => name === memberContainer);
  // If an init container cannot start, the member's own container does not report the cause.
  const waiting = [...(status?.initContainerStatuses ?? []), ...(containerStatus ? [containerStatus] : [])]
    .map(({ state }) => state?.waiting?.reason)
    .find((reason) => reason !== undefined && reason !== 'PodInitializing' && reason !== 'ContainerCreating');
  const image = metadata.annotations?.[annotations.image] ?? container?.image ?? null;
  const terminated = containerStatus?.state?.terminated ?? containerStatus?.lastState?.terminated;
  const oomKilledMs = terminated?.reason === 'OOMKilled' ? timeOf(terminated.finishedAt) : null;
  const memoryLimit = container?.resources?.limits?.['memory'];
  const logTail = terminated?.message ?? '';
  const runtimeError = findRuntimeError(logTail);
  const exitMessage = containerStatus?.state?.running === undefined ? (runtimeError ?? errorIn(logTail)) : '';
  const fetchError = findFetchError(pod, restoreUrl);
  const containerProblem = containerProblemOf(pod);
  const madeForUid = metadata.annotations?.[annotations.ownerUid];
  const foreignInitContainer = foreignInitContainerOf(pod);
  return {
    name: metadata.name,
    uid: metadata.uid,
    resourceVersion: metadata.resourceVersion,
    setUid: controllerOf(metadata)?.uid ?? null,
    ...(madeForUid === undefined ? {} : { madeForUid }),
    ...(metadata.annotations?.[annotations.requiresAuth] === 'true' ? { requiresAuth: true } : {}),
    ...(hasCertificateArgument(pod) && { requiresCertificates: true }),
    ...(foreignInitContainer === undefined ? {} : { foreignInitContainer }),
    advancedMs: advancedMsOf(pod),
    templateHash: metadata.annotations?.[annotations.templateHash] ?? null,
    restartedAt: readRestartRequest(pod),
    image,
    ...(container?.image === undefined || container.image === image ? {} : { rewrittenImage: container.image }),
    ...(oomKilledMs === null ? {} : { oomKilledMs }),
    ...(memoryLimit === undefined ? {} : { memoryLimit }),
    ...(exitMessage === '' ? {} : { exitMessage }),
    ...(runtimeError === null ? {} : { runtimeFailedMs: timeOf(terminated?.finishedAt) ?? 0 }),
    ...(fetchError === null ? {} : { fetchError }),
    ...(says(exitMessage, 'FileAccessDenied') ? { lacksFileAccess: true } : {}),
    ...(containerProblem === undefined ? {} : { containerProblem }),
    phase: phaseOf(status?.phase),
    isReady: ready?.status === 'True',
    readyChangedMs: timeOf(ready?.lastTransitionTime),
    createdMs: timeOf(metadata.creationTimestamp) ?? 0,
    deletionDueMs: timeOf(metadata.deletionTimestamp),
    // The API server stores the grace period before it removes the pod. If it fails in between, only a retry helps.
    ...(metadata.deletionGracePeriodSeconds === 0 &&
      (metadata.finalizers ?? []).length > 0 && { awaitsFinalizer: true }),
    // The kubelet alternates between these two reasons, for up to five minutes each. Report both as one reason, because
    // each change would reset the progress deadline.
    waitingReason: waiting === 'ErrImagePull' ? 'ImagePullBackOff' : (waiting ?? null),
    unschedulable:
      scheduled?.status === 'False'
        ? classifyUnschedulable(scheduled.message ?? scheduled.reason ?? 'no node is available for the pod')
        : null,
    node: spec?.nodeName === undefined ? null : nodeView(spec.nodeName, node),
    roleLabel: metadata.labels?.[labels.role] ?? null,
    snapshot: metadata.annotations?.[annotations.snapshot] ?? null,
    fetched: fetchedSnapshot(pod),
  };
}

/** Omits the JSON log lines, whose timestamps would change the status after every restart. */
function errorIn(logTail: string): string {
  const lines = logTail.split('\n').map((line) => line.trim());
  return lines
    .filter((line) => line !== '' && !line.endsWith('}'))
    .join(' ')
    .slice(0, 500);
}

function foreignInitContainerOf({ spec, status }: Stored<Pod>): string | undefined {
  if (status?.phase === 'Running') return undefined;
  const hasFinished = (name: string): boolean =>
    status?.initContainerStatuses?.find((one) => one.name === name)?.state?.terminated?.exitCode === 0;
  // An init container with a restart policy is a sidecar, which never finishes.
  return spec?.initContainers?.find(
    ({ name, restartPolicy }) => name !== fetchContainer && restartPolicy === undefined && !hasFinished(name),
  )?.name;
}

export function nodeView(name: string, node: NodeObject): NodeView {
  // A node counts as gone only if it is known to be absent. Missing information never justifies an action.
  if (node === 'NotKnown' || node === 'Absent') {
    const exists = node === 'NotKnown';
    return { name, exists, isReady: exists, isOutOfService: false, isCordoned: false };
  }
  const ready = node.status?.conditions?.find(({ type }) => type === 'Ready');
  const isReady = ready?.status === 'True';
  const changedMs = timeOf(ready?.lastTransitionTime);
  return {
    name,
    zone: node.metadata.labels?.['topology.kubernetes.io/zone'],
    exists: true,
    isReady,
    ...(changedMs !== null && (isReady ? { readySinceMs: changedMs } : { unreadySinceMs: changedMs })),
    isOutOfService: !isReady && (node.spec?.taints?.some(({ key }) => key === outOfServiceTaint) ?? false),
    isCordoned:
      node.spec?.unschedulable === true || (node.spec?.taints?.some(({ key }) => drainTaints.has(key)) ?? false),
  };
}

function phaseOf(phase: string | undefined): PodView['phase'] {
  switch (phase) {
    case 'Pending':
    case 'Running':
    case 'Succeeded':
    case 'Failed':
      return phase;
    default:
      return 'Unknown';
  }
}

function timeOf(time: string | undefined): number | null {
  return time === undefined ? null : Date.parse(time);
}
