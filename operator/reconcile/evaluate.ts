/** Evaluates one RaftCluster: observes it, decides, and computes the pending writes. Changes no object. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { type ResourceWrite, roleLabels } from '../actions/resource-writes.ts';
import type { OperatorCaches } from '../cache/caches.ts';
import type { StatefulSet } from '../kube/kinds.ts';
import type { ObjectName, Stored } from '../kube/types.ts';
import { type ObserverParts, observe } from '../observe/observe.ts';
import type { Source } from '../observe/source.ts';
import type { Observed } from '../observe/types.ts';
import type { Action } from '../plan/actions.ts';
import type { Decision } from '../plan/decision.ts';
import { type ClusterView, viewOf } from '../view/cluster-view.ts';
import type { ClusterMemory } from './cluster-memory.ts';
import { pendingChildren, pendingJobs, pendingProtection } from './pending-children.ts';
import { pendingMetadata } from './pending-metadata.ts';
import { type PendingSecretsParts, pendingSecrets } from './pending-secrets.ts';

/** The observed cluster and the decision based on it. They stay together so that the status describes both. */
export type DecidedView = { readonly view: ClusterView; readonly decision: Decision };

export type Evaluation = DecidedView & {
  /** The pending writes, except those that were recently refused. */
  readonly writes: readonly ResourceWrite[];
  /** The monotonic time at which the members were queried. */
  readonly queriedAtMs: number;
};

export type EvaluationParts = Pick<PendingSecretsParts, 'api' | 'events'> & {
  readonly caches: OperatorCaches;
  readonly clock: Clock;
  readonly clusterDomain: string;
  /** The namespace in which the operator runs. */
  readonly operatorNamespace: string;
  readonly observer: Omit<ObserverParts, 'refused' | 'blocked'>;
  readonly decide: (view: ClusterView) => Decision;
};

/**
 * @returns null if the RaftCluster does not exist
 * @throws KubeError, SpecNotUnderstood
 */
export async function evaluate(
  name: ObjectName,
  source: Source,
  memory: ClusterMemory,
  parts: EvaluationParts,
): Promise<Evaluation | null> {
  let sets: readonly Stored<StatefulSet>[] = [];
  // Read the StatefulSets after the RaftCluster, so that a deletion with `--cascade=orphan` is always detected. The
  // RaftCluster keeps its orphan finalizer until it owns no StatefulSet. In this order, the operator sees either the
  // finalizer or the orphaned StatefulSets.
  const statefulSets = async (): Promise<typeof sets> => {
    sets = await source.statefulSets(name);
    return sets;
  };
  let queriedAtMs = parts.clock.nowMs();
  const membersOf: ObserverParts['membersOf'] = async (cluster) => {
    const members = await parts.observer.membersOf(cluster);
    queriedAtMs = parts.clock.nowMs();
    return members;
  };
  const refused = () => memory.refusals.all;
  const blocked = () => memory.blockedActions.all;
  const observed = await observe(name, { ...source, statefulSets }, { ...parts.observer, membersOf, refused, blocked });
  if (observed === null) return null;
  const decidedView = decideOn(observed, parts);
  const due = await pendingWrites(observed, decidedView.decision, sets, memory, parts);
  const writes = due.filter((one) => memory.refusals.retryInMs(one, parts.clock.nowMs()) === 0);
  // If the cache lacks a pod's StatefulSet, it may only have lost its label. Its refusals then still apply.
  const isIncomplete =
    source.isCached && observed.instances.some(({ set, pod }) => pod?.setUid != null && observed.sets[set] === null);
  const hasForgotten =
    !isIncomplete &&
    [memory.refusals.keepOnly(due), forgetObsoleteActions(memory, decidedView.decision)].includes(true);
  return {
    ...(hasForgotten ? decideAgain(observed, memory, parts) : withRetry(decidedView, memory, parts)),
    writes,
    queriedAtMs,
  };
}

/**
 * Forgets the actions that the rules no longer request. If the decision has a new action, the rules after that action
 * were not evaluated, so nothing is forgotten.
 *
 * @returns whether anything was forgotten
 */
export function forgetObsoleteActions({ blockedActions }: ClusterMemory, { action, skipped }: Decision): boolean {
  if (action !== null && blockedActions.find(action) === null) return false;
  return blockedActions.keepOnly([...(action === null ? [] : [action]), ...skipped.map((one) => one.action)]);
}

/** Decides again on the same observation, taking new refusals into account. */
export function decideAgain(
  observed: Observed,
  memory: ClusterMemory,
  parts: Pick<EvaluationParts, 'decide' | 'clock'>,
): DecidedView {
  const current = { ...observed, refused: memory.refusals.all, blocked: memory.blockedActions.all };
  return withRetry(decideOn(current, parts), memory, parts);
}

/**
 * If the decision has no action, retries a failed action whose backoff has expired. `status.plan` stays unchanged:
 * otherwise every retry would rewrite the status and reset the progress deadline.
 */
function withRetry(
  { view, decision }: DecidedView,
  { blockedActions }: ClusterMemory,
  { clock }: Pick<EvaluationParts, 'clock'>,
): DecidedView {
  const nowMs = clock.nowMs();
  const due = decision.skipped.map(({ action }) => action).filter((one) => blockedActions.retryInMs(one, nowMs) === 0);
  // The action that has waited longest goes first, so that none starves.
  const dueAtMs = (action: Action): number => blockedActions.find(action)?.retryAtMs ?? nowMs;
  const [retry] = due.sort((a, b) => dueAtMs(a) - dueAtMs(b));
  return {
    view,
    decision: decision.action !== null || retry === undefined ? decision : { ...decision, action: retry },
  };
}

function decideOn(observed: Observed, { decide }: Pick<EvaluationParts, 'decide'>): DecidedView {
  const view = viewOf(observed);
  return { view, decision: decide(view) };
}

async function pendingWrites(
  observed: Observed,
  { desired }: Decision,
  sets: readonly Stored<StatefulSet>[],
  memory: ClusterMemory,
  parts: EvaluationParts,
): Promise<readonly ResourceWrite[]> {
  if (!desired.mayApply) return pendingProtection(observed, sets, parts.caches);
  if (desired.writesOnlyJobs) return pendingJobs(observed.cluster, desired, parts.caches);
  const secrets = await pendingSecrets(observed.cluster, memory, parts);
  const children = pendingChildren(observed, desired, sets, parts.caches, parts.operatorNamespace);
  return [
    // Secrets come first, because pods refer to them.
    ...secrets.map((due): ResourceWrite => ({ verb: 'Issue', ...due })),
    ...children.filter((write) => !memory.mutations.isKnown(write)),
    ...roleLabels(observed, desired),
    ...pendingMetadata(observed, parts.caches),
  ];
}
