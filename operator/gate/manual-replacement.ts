/**
 * Decides whether a member's data may be discarded on a user's request. `kubectl quorate replace` checks this before it
 * deletes the claim, which is irreversible, and again before it evicts the pod, which holds the data until then.
 */
import { listed, verb } from '../api/sentence.ts';
import { type ClusterView, type Instance, instanceNamed, quorumOf } from '../view/cluster-view.ts';
import { isReadyButUnreachable } from '../view/connectivity.ts';
import { hasLastingCopy, lastCopyAdvice, losesDataWithPod } from '../view/last-copy.ts';

/**
 * Null if all other voters are healthy and have a lasting copy. For an unhealthy member, a quorum of such voters is
 * enough. Otherwise the reason, with advice.
 */
export function manualReplacementRefusal(view: ClusterView, instance: Instance): string | null {
  const { configuration, observed, voters } = view;
  if (configuration === null)
    return `no quorum confirms the membership (${observed.configurationError}): restore the quorum first`;
  if (configuration.leaving !== undefined) return 'a membership change is in progress: wait until it has finished';
  if (observed.comparison.kind === 'Differs' && !observed.comparison.isDecided)
    return "the members' data differs, and no majority agrees: follow the runbook of the alert QuorateCorrupt";
  const others = voters.map(({ name }) => name).filter((name) => name !== instance.name);
  const unfit = others.filter((name) => !isDependable(view, name));
  const hasQuorum = others.length - unfit.length >= quorumOf(voters.length);
  if (hasQuorum && (unfit.length === 0 || !mayBeHealthy(instance))) return null;
  return unfit.length === 0
    ? `the other voters are no quorum without ${instance.name}: scale the cluster to three voters first`
    : describeUndependable(view, unfit);
}

/** A member that the caller merely cannot reach, also because of a TLS failure, must not get the weaker check. */
export function mayBeHealthy(instance: Instance): boolean {
  return instance.isHealthy || isReadyButUnreachable({ ...instance, tlsFailure: null });
}

/** Whether the voter is healthy, and its data outlasts its pod. */
export function isDependable(view: ClusterView, name: string): boolean {
  const instance = instanceNamed(view, name);
  return instance?.isHealthy === true && hasLastingCopy(view, instance);
}

export function describeUndependable(view: ClusterView, names: readonly string[]): string {
  const losing = view.instances.filter((one) => names.includes(one.name) && one.isHealthy && losesDataWithPod(one));
  if (losing.length > 0) return lastCopyAdvice(view, losing);
  return (
    `${verb(names, 'voter', 'voters')} ${listed(names)} ${verb(names, 'is', 'are')} not healthy: ` +
    `wait until ${verb(names, 'it has', 'they have')} recovered, or replace ${verb(names, 'it', 'them')} first`
  );
}
