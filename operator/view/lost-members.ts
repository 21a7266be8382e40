/**
 * The timer for replacing a lost member: when it starts, how long it has run, and when it expires. The start is stored
 * in the status (`lostSince`) because the operator is stateless. The `heal` and `quorumLoss` rules use the timer.
 */

import { isLeaving } from '../api/deletion.ts';
import type { PodView } from '../observe/types.ts';
import { type ClusterView, type Instance, instanceNamed } from './cluster-view.ts';

/**
 * The timeout multiplier for a member that is opening its data. It gets more time because a replacement would have to
 * start from an empty volume.
 */
const OPENING_TIMES = 12;

/**
 * Whether the member is expected to participate but does not, which starts the timer. The member's own status overrides
 * pod readiness, because a member can vote before its pod is ready and until its pod has stopped.
 */
export function isLost({ cluster, spec, configuration, status }: ClusterView, instance: Instance): boolean {
  // Members are stopped on purpose during hibernation and deletion.
  if (spec.replicas === 0 || isLeaving(cluster)) return false;
  const { name, pod, member, reported } = instance;
  const known = status.members?.find((one) => one.name === name);
  const isCountedOn = configuration === null ? known !== undefined && known.role !== 'None' : member !== null;
  if (!isCountedOn) return false;
  if (pod === null || reported === null || reported.state === 'Parked') return true;
  return member !== null && reported.incarnation !== member.incarnation;
}

/**
 * How long a member has been lost. Null if it participates or the status has not recorded the loss yet. The timer
 * restarts whenever the member gets a new chance to run.
 */
export function lostForMs(view: ClusterView, name: string): number | null {
  const since = view.status.members?.find((member) => member.name === name)?.lostSince;
  if (since === undefined) return null;
  const pod = instanceNamed(view, name)?.pod ?? null;
  return view.nowMs - Math.max(Date.parse(since), pod === null ? 0 : runnableSinceMs(pod));
}

export function runnableSinceMs({ createdMs, advancedMs = 0, node }: PodView): number {
  return Math.max(createdMs, advancedMs, node?.readySinceMs ?? 0);
}

export function isOnLostNode({ pod, volume }: Instance): boolean {
  return pod?.node?.isReady === false || (volume?.disk.kind === 'InNode' && volume.disk.isNodeGone);
}

/**
 * How long to wait for a lost member. The longer timeout applies only while the member reports that it is opening its
 * data. A member that keeps crashing reports nothing between restarts, so it may get the normal timeout.
 */
export function lostTimeoutMs({ spec }: ClusterView, instance: Instance | null): number {
  return spec.healing.notReadyAfterSeconds * 1000 * (instance?.isOpening === true ? OPENING_TIMES : 1);
}
