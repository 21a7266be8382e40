/** Performs the action of a reconciliation and reports the outcome. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { doneEvent, failedEvent, refusedEvent, taskOf } from '../actions/action-events.ts';
import type { LeaseDeadline } from '../actions/lease-deadline.ts';
import { perform } from '../actions/perform.ts';
import { adviceOn } from '../actions/refusal.ts';
import { fieldsNotKept } from '../actions/write-status.ts';
import { listed } from '../api/sentence.ts';
import { stableMessage } from '../api/stable-message.ts';
import type { RaftCluster } from '../api/types.ts';
import { isKubeError } from '../kube/errors.ts';
import type { KubeApi } from '../kube/types.ts';
import type { Work } from '../kube/work-queue.ts';
import type { ObserverParts } from '../observe/observe.ts';
import type { BlockedAction } from '../observe/types.ts';
import { traitsOf } from '../plan/action-table.ts';
import type { Action } from '../plan/actions.ts';
import type { Log } from '../telemetry/logging.ts';
import type { OperatorMetrics } from '../telemetry/metrics.ts';
import { type ClusterMemory, DEFERRED_MS } from './cluster-memory.ts';
import type { DecidedView } from './evaluate.ts';
import { whyOutdated } from './outdated-action.ts';
import type { Reporter } from './reporter.ts';
import { STALE_VIEW_MS } from './requeue-backoff.ts';

/** An action is considered ineffective if it is still needed after this many identical attempts. */
const MAX_REPETITIONS = 5;

type Failure = Pick<BlockedAction, 'cause' | 'problem' | 'advice'>;

export type RunActionParts = {
  readonly api: KubeApi;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly metrics: Pick<OperatorMetrics, 'actions'>;
  readonly observer: Pick<ObserverParts, 'membersOf'>;
  readonly memory: Pick<ClusterMemory, 'blockedActions' | 'requeueBackoff'>;
  readonly reporter: Reporter;
  readonly deadline: LeaseDeadline;
  readonly log: Log;
  /** The monotonic time at which the members were queried for the decision. */
  readonly queriedAtMs: number;
};

/**
 * @param cluster the RaftCluster, with the status that announces the action
 * @throws KubeError, QuorateError if the action failed or its outcome is unknown
 */
export async function runAction(
  action: Action,
  decidedView: DecidedView,
  cluster: RaftCluster,
  { api, clock, metrics, observer, memory, reporter, deadline, log, queriedAtMs }: RunActionParts,
): Promise<Work> {
  const { view, decision } = decidedView;
  const { blockedActions, requeueBackoff } = memory;
  const retried = decision.skipped.find((skipped) => skipped.action === action);
  const { subject, reason } = retried ?? decision.plan;
  const plan = { subject, reason };
  const remember = (failure: Failure): void => {
    // Only attempts that end with the same cause are counted.
    if (blockedActions.find(action)?.cause !== failure.cause) blockedActions.clear(action);
    blockedActions.note(action, { ...failure, kind: action.kind, task: taskOf(action, plan) }, clock.nowMs());
  };
  const block = async (failure: Failure, eventOf: typeof failedEvent): Promise<void> => {
    reporter.emit(cluster, action.kind, eventOf(action, plan, failure.problem));
    remember(failure);
    if (retried === undefined) await reporter.showProblem(decidedView, cluster, failure.problem);
  };
  if (action.kind === 'Record') {
    // The action's fields were written with the status, so only its event remains.
    const lost = fieldsNotKept(action.status, cluster.status);
    if (lost.length > 0) {
      metrics.actions.inc({ kind: action.kind, outcome: 'Failed' });
      const problem =
        `the CustomResourceDefinition is older than this operator and lacks ${listed(lost)}: apply the CRDs of ` +
        'this version';
      await block({ cause: 'Failed', problem, advice: null }, failedEvent);
      throw new Error(problem);
    }
    blockedActions.clear(action);
    reporter.emit(cluster, action.kind, doneEvent(action, plan));
    metrics.actions.inc({ kind: action.kind, outcome: 'Done' });
    return { againAfterMs: requeueBackoff.afterAction(action) };
  }
  log.write('info', 'act', { kind: action.kind, subject: plan.subject, reason: plan.reason });
  log.write('debug', 'action_details', { act: action });
  let outcome: Awaited<ReturnType<typeof perform>>;
  try {
    const members = await observer.membersOf(cluster);
    const why = whyOutdated(action, view.observed, clock.nowMs() - queriedAtMs);
    if (why !== null) {
      metrics.actions.inc({ kind: action.kind, outcome: 'Superseded' });
      log.write('info', 'act_superseded', { kind: action.kind, why });
      return { againAfterMs: STALE_VIEW_MS };
    }
    outcome = await perform(action, { ...view.observed, cluster }, { api, members, deadline });
  } catch (error) {
    metrics.actions.inc({ kind: action.kind, outcome: 'Failed' });
    if (!isKubeError(error, 'TooLate')) {
      const advice = adviceOn(error);
      await block(
        { cause: advice === null ? 'Failed' : 'Refused', problem: stableMessage(error), advice },
        failedEvent,
      );
    }
    throw error;
  }
  metrics.actions.inc({ kind: action.kind, outcome: outcome.kind });
  if (outcome.kind === 'Done') reporter.emit(cluster, action.kind, doneEvent(action, plan));
  else {
    const event = outcome.kind === 'Refused' ? 'act_refused' : 'act_superseded';
    log.write('info', event, { kind: action.kind, why: outcome.why });
  }
  if (outcome.kind === 'Refused') {
    await block({ cause: 'Deferred', problem: stableMessage(outcome.why), advice: null }, refusedEvent);
    return { againAfterMs: DEFERRED_MS };
  }
  const againAfterMs = requeueBackoff.afterAction(action) + (outcome.kind === 'Superseded' ? STALE_VIEW_MS : 0);
  const isRepeated =
    requeueBackoff.repetitions >= MAX_REPETITIONS && (traitsOf(action).isPatch || outcome.kind !== 'Done');
  // An ineffective action stays blocked after a retry, because the response does not show whether the retry had an
  // effect. If it did, the rules stop requesting the action, and `blockedActions` then forgets it.
  if (isRepeated || blockedActions.find(action)?.cause === 'Ineffective') {
    const problem =
      outcome.kind === 'Done' ? 'the API server accepts the change, but does not keep it' : stableMessage(outcome.why);
    const advice = 'Look for an admission webhook that reverts or rejects it. The operator keeps retrying.';
    remember({ cause: 'Ineffective', problem, advice });
  } else blockedActions.clear(action);
  return { againAfterMs };
}
