/** Makes the one act of a pass, and tells how it went. */

import { doneEvent, failedEvent, refusedEvent } from '../actions/action-events.ts';
import type { Fence } from '../actions/fence.ts';
import { perform } from '../actions/perform.ts';
import { fieldsNotKept } from '../actions/write-status.ts';
import { listed } from '../api/listed.ts';
import { stableMessage } from '../api/stable-message.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Action, ActionEvent } from '../decide/types.ts';
import { isKubeError } from '../kube/errors.ts';
import type { KubeApi } from '../kube/types.ts';
import type { Work } from '../kube/work-queue.ts';
import type { Log } from '../logging.ts';
import type { OperatorMetrics } from '../metrics.ts';
import type { ObserverParts } from '../observe/observe.ts';
import type { ClusterMemory } from './cluster-memory.ts';
import type { DecidedView } from './evaluate.ts';
import type { Reporter } from './reporter.ts';
import { STALE_VIEW_MS } from './requeue-backoff.ts';

/** How soon an act is tried again that a member or a budget has refused for the moment. */
const REFUSED_MS = 2000;

export type RunActionParts = {
  readonly api: KubeApi;
  readonly metrics: Pick<OperatorMetrics, 'actions'>;
  readonly observer: Pick<ObserverParts, 'membersOf'>;
  readonly memory: Pick<ClusterMemory, 'blockedAction' | 'requeueBackoff'>;
  readonly reporter: Reporter;
  readonly fence: Fence;
  readonly log: Log;
};

/**
 * @param cluster with the status that announces the act
 * @throws KubeError, QuorateError when the act did not work, or nobody knows whether it did
 */
export async function runAction(
  action: Action,
  decidedView: DecidedView,
  cluster: RaftCluster,
  { api, metrics, observer, memory, reporter, fence, log }: RunActionParts,
): Promise<Work> {
  const { view, decision } = decidedView;
  const { plan } = decision;
  const holdUp = async (problem: string, note: ActionEvent): Promise<void> => {
    reporter.tell(cluster, action.kind, note);
    memory.blockedAction.note(action, problem);
    await reporter.showProblem(decidedView, cluster, problem);
  };
  if (action.kind === 'Record') {
    // The act's fields were written with the status, so only its event is left.
    const lost = fieldsNotKept(action.status, cluster.status);
    if (lost.length > 0) {
      metrics.actions.inc({ kind: action.kind, outcome: 'Failed' });
      const problem =
        `the CustomResourceDefinition is older than this operator and lacks ${listed(lost)}: apply the CRDs of ` +
        'this version';
      await holdUp(problem, failedEvent(action, plan, problem));
      throw new Error(problem);
    }
    memory.blockedAction.clear();
    reporter.tell(cluster, action.kind, doneEvent(action, plan));
    metrics.actions.inc({ kind: action.kind, outcome: 'Done' });
    return { againAfterMs: memory.requeueBackoff.afterAction(action) };
  }
  log.write('info', 'act', { kind: action.kind, subject: plan.subject, reason: plan.reason });
  log.write('debug', 'act_in_full', { act: action });
  let outcome: Awaited<ReturnType<typeof perform>>;
  try {
    const members = await observer.membersOf(cluster);
    outcome = await perform(action, { ...view.observed, cluster }, { api, members, fence });
  } catch (error) {
    metrics.actions.inc({ kind: action.kind, outcome: 'Failed' });
    if (!isKubeError(error, 'TooLate')) {
      const problem = stableMessage(error);
      await holdUp(problem, failedEvent(action, plan, problem));
    }
    throw error;
  }
  metrics.actions.inc({ kind: action.kind, outcome: outcome.kind });
  memory.blockedAction.clear();
  if (outcome.kind === 'Done') {
    reporter.tell(cluster, action.kind, doneEvent(action, plan));
    return { againAfterMs: memory.requeueBackoff.afterAction(action) };
  }
  log.write('info', outcome.kind === 'Refused' ? 'act_refused' : 'act_superseded', {
    kind: action.kind,
    why: outcome.why,
  });
  if (outcome.kind === 'Superseded') return { againAfterMs: memory.requeueBackoff.afterAction(action) + STALE_VIEW_MS };
  const problem = stableMessage(outcome.why);
  await holdUp(problem, refusedEvent(action, plan, problem));
  return { againAfterMs: REFUSED_MS };
}
