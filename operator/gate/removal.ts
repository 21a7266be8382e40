/** Decides whether a member may be removed, for a scale-down or a replacement. Its volume is deleted afterward. */
import {
  type ClusterView,
  healthyVotersExcept,
  type Instance,
  instanceNamed,
  instancesOf,
  quorumOf,
} from '../view/cluster-view.ts';
import { hasLastingCopy, lastCopyAdvice } from '../view/last-copy.ts';
import { lostForMs } from '../view/lost-members.ts';
import { lacksCapacity } from '../view/pod-diagnosis.ts';
import { assess } from './replacement.ts';

export function removalRefusal(view: ClusterView, name: string): string | null {
  const instance = instanceNamed(view, name);
  if (instance?.member == null) return `${name} is not removed: no quorum confirms that it is a member`;
  const { isWanted, member } = instance;
  const verdict = isWanted ? assess(view, instance, member) : null;
  if (verdict !== null && verdict.kind !== 'Replace')
    return `${name} is not replaced: ${verdict.why ?? 'a new volume would not help'}`;
  if (member.role !== 'Voter') return null;
  const blocker =
    quorumBlocker(view, instance) ??
    lastCopyBlocker(view, instance) ??
    (!isWanted && instance.isHealthy ? scaleDownBlocker(view, instance) : null);
  return blocker === null ? null : `${name} is not ${isWanted ? 'replaced' : 'removed yet'}: ${blocker}`;
}

function quorumBlocker(view: ClusterView, { name }: Instance): string | null {
  const left = view.voters.length - 1;
  if (left === 0) return `${name} is the last voter`;
  const healthy = healthyVotersExcept(view, name);
  if (healthy >= quorumOf(left)) return null;
  return `without ${name}, only ${healthy} of the remaining ${left} voters would be healthy`;
}

function lastCopyBlocker(view: ClusterView, instance: Instance): string | null {
  const others = instancesOf(view, 'Voters').filter((other) => other !== instance && other.member?.role === 'Voter');
  if (!hasLastingCopy(view, instance) || others.some((other) => hasLastingCopy(view, other))) return null;
  return lastCopyAdvice(
    view,
    others.filter(({ volume }) => volume?.isTerminating === true),
  );
}

/**
 * A healthy member is removed only when the remaining ones are healthy and keep their volumes. For example, five members
 * with one down tolerate one more failure, but three members with one down tolerate none. The exception is a remaining
 * member whose pod lacks node capacity. That pod could wait forever, so a healthy member is removed to free capacity.
 */
function scaleDownBlocker(view: ClusterView, victim: Instance): string | null {
  const remaining = instancesOf(view, 'Voters').filter(({ isWanted, member }) => isWanted && member?.role === 'Voter');
  const unavailable = remaining.find((instance) => !instance.isHealthy && !isCapacityNeeded(view, instance));
  if (unavailable !== undefined) return `the remaining voter ${unavailable.name} must be healthy first`;
  const terminating = remaining.filter(({ volume }) => volume?.isTerminating === true);
  if (terminating.length > 0 && hasLastingCopy(view, victim)) return lastCopyAdvice(view, terminating);
  const left = view.voters.length - 1;
  return left >= view.target.Voters ? null : `only ${left} of the desired ${view.target.Voters} voters would remain`;
}

/**
 * Whether the pod has lacked node capacity for longer than `notReadyAfterSeconds`, and no other pod is about to free
 * capacity. The delay gives an autoscaler time to add a node.
 */
function isCapacityNeeded(view: ClusterView, { name, pod }: Instance): boolean {
  const isCapacityComing = view.instances.some(
    (instance) => !instance.isWanted && instance.member === null && instance.pod !== null,
  );
  const lostTimeoutMs = view.spec.healing.notReadyAfterSeconds * 1000;
  return pod !== null && lacksCapacity(pod) && (lostForMs(view, name) ?? 0) >= lostTimeoutMs && !isCapacityComing;
}
