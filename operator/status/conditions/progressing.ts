import { reasonOf } from '../../api/plan-text.ts';
import { refusalText } from '../../api/refused-write.ts';
import { wholeSentence } from '../../api/sentence.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import type { Facts } from '../../procedures/facts.ts';
import { type Finder, no, unknown, yes } from '../../procedures/finding.ts';
import { isHibernated } from '../../procedures/hibernation/status.ts';
import { membersUpToDate } from '../../procedures/rollout/status.ts';

export const progressing: Finder = (facts) => {
  const { observed, cluster, decision, previous } = facts;
  const { plan } = decision;
  const { spec, metadata } = cluster;
  if (spec.paused) return unknown('Paused', 'Reconciliation is paused.');
  if (plan.action === 'Steady') return yes('Complete', 'The cluster matches its spec.');
  if (isHibernated(facts)) return yes('Hibernating', 'spec.replicas is 0, and all pods are stopped.');
  if (waitsForOthers(facts)) return yes('Waiting', wholeSentence(plan.reason));
  const waited = observed.nowMs - Date.parse(planSince(previous, plan, metadata.generation, observed.nowMs));
  if (waited >= spec.progressDeadlineSeconds * 1000) {
    return no('DeadlineExceeded', `No progress for ${spec.progressDeadlineSeconds} seconds: ${reasonOf(plan)}.`);
  }
  return yes(plan.action === 'Wait' ? 'Waiting' : plan.action, wholeSentence(plan.reason));
};

/**
 * Whether the plan waits only for things outside the operator's control, so that the progress deadline does not apply.
 * `decision.withoutDeadline` lists those waits.
 *
 * While the members are up to date, a refused write (of a PodMonitor, for example) is also exempt. Such a refusal must
 * neither make the cluster unready nor block other clusters' upgrades. The Degraded condition reports it.
 */
function waitsForOthers(facts: Facts): boolean {
  const { observed, previous, decision } = facts;
  const { plan, withoutDeadline } = decision;
  const timed = [plan.reason, ...plan.blockers].filter((text) => !withoutDeadline.includes(text));
  if (timed.length === 0) return true;
  const refusals = observed.refused.map(refusalText);
  const isOnlyRefused = timed.every((text) => refusals.includes(text));
  return isOnlyRefused && previous.hasFormed === true && membersUpToDate(facts).status === 'True';
}

/**
 * The time since which the plan has been unchanged, in RFC 3339. A spec change resets it, so that the change gets the
 * whole progress deadline.
 */
export function planSince(
  previous: RaftClusterStatus,
  plan: { readonly action: string; readonly subject: string; readonly reason: string },
  generation: number,
  nowMs: number,
): string {
  const before = previous.plan;
  const isSame =
    before?.action === plan.action &&
    before.subject === plan.subject &&
    before.reason === plan.reason &&
    previous.observedGeneration === generation;
  return isSame ? before.since : new Date(nowMs).toISOString();
}
