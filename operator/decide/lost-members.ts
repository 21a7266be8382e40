/**
 * The time until a member is replaced: when it starts, how long it has run, and how long it may. The status keeps the
 * start (`lostSince`), since the operator itself remembers nothing; the rules `heal` and `quorumLoss` go by it.
 */
import { isLeaving } from '../api/deletion.ts';
import { type ClusterView, type Instance, instanceNamed } from './cluster-view.ts';

/** A member that opens its data gets this many times the time of a silent one: a new volume would begin all anew. */
const OPENING_TIMES = 12;

/**
 * Whether the time runs: this member is counted on, and takes no part. Its own word counts more than the readiness of
 * its pod, since a member can vote before its pod is ready, and votes until its pod has stopped.
 */
export function isLost({ cluster, spec, configuration, status }: ClusterView, instance: Instance): boolean {
  // The cluster hibernates or is being deleted, so its members are stopped on purpose.
  if (spec.replicas === 0 || isLeaving(cluster)) return false;
  const { name, pod, member, answer } = instance;
  const known = status.members?.find((one) => one.name === name);
  const isCountedOn = configuration === null ? known !== undefined && known.role !== 'None' : member !== null;
  if (!isCountedOn) return false;
  if (pod === null || answer === null || answer.state === 'Parked') return true;
  return member !== null && answer.incarnation !== member.incarnation;
}

/**
 * How long a member has been lost, in milliseconds. Null while it takes part, or before the status has noted that it
 * does not. With a new pod the time begins anew.
 */
export function lostForMs(view: ClusterView, name: string): number | null {
  const since = view.status.members?.find((member) => member.name === name)?.lostSince;
  if (since === undefined) return null;
  const createdMs = instanceNamed(view, name)?.pod?.createdMs ?? 0;
  return view.nowMs - Math.max(Date.parse(since), createdMs);
}

/** How long a lost member is waited for. One that crashes while it opens its data may be met between two runs. */
export function lostTimeoutMs({ spec }: ClusterView, instance: Instance | null): number {
  return spec.healing.notReadyAfterSeconds * 1000 * (instance?.isOpening === true ? OPENING_TIMES : 1);
}
