/** Makes the one act of a pass, and tells how it went. */

import { doneNote, failedNote, refusedNote } from '../actions/action-events.ts';
import type { Fence } from '../actions/fence.ts';
import { perform } from '../actions/perform.ts';
import { fieldsNotKept } from '../actions/write-status.ts';
import { listed } from '../api/listed.ts';
import { stableMessage } from '../api/stable-message.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Act, ActEvent } from '../decide/types.ts';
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

export type ActorParts = {
  readonly api: KubeApi;
  readonly metrics: Pick<OperatorMetrics, 'acts'>;
  readonly observer: Pick<ObserverParts, 'membersOf'>;
  readonly memory: Pick<ClusterMemory, 'heldUpAct' | 'requeueBackoff'>;
  readonly reporter: Reporter;
  readonly fence: Fence;
  readonly log: Log;
};

/**
 * @param cluster with the status that announces the act
 * @throws KubeError, QuorateError when the act did not work, or nobody knows whether it did
 */
export async function actOnce(
  act: Act,
  decidedView: DecidedView,
  cluster: RaftCluster,
  { api, metrics, observer, memory, reporter, fence, log }: ActorParts,
): Promise<Work> {
  const { view, decision } = decidedView;
  const { plan } = decision;
  const holdUp = async (problem: string, note: ActEvent): Promise<void> => {
    reporter.tell(cluster, act.kind, note);
    memory.heldUpAct.note(act, problem);
    await reporter.showProblem(decidedView, cluster, problem);
  };
  if (act.kind === 'Record') {
    // The act's fields were written with the status, so only its event is left.
    const lost = fieldsNotKept(act.status, cluster.status);
    if (lost.length > 0) {
      metrics.acts.inc({ kind: act.kind, outcome: 'Failed' });
      const problem = `the CustomResourceDefinition is older than this operator and does not know ${listed(lost)}: apply that of this version`;
      await holdUp(problem, failedNote(act, plan, problem));
      throw new Error(problem);
    }
    memory.heldUpAct.clear();
    reporter.tell(cluster, act.kind, doneNote(act, plan));
    metrics.acts.inc({ kind: act.kind, outcome: 'Done' });
    return { againAfterMs: memory.requeueBackoff.afterAct(act) };
  }
  log.write('info', 'act', { kind: act.kind, subject: plan.subject, reason: plan.reason });
  log.write('debug', 'act_in_full', { act });
  let outcome: Awaited<ReturnType<typeof perform>>;
  try {
    const members = await observer.membersOf(cluster);
    outcome = await perform(act, { ...view.observed, cluster }, { api, members, fence });
  } catch (error) {
    metrics.acts.inc({ kind: act.kind, outcome: 'Failed' });
    if (!isKubeError(error, 'TooLate')) {
      const problem = stableMessage(error);
      await holdUp(problem, failedNote(act, plan, problem));
    }
    throw error;
  }
  metrics.acts.inc({ kind: act.kind, outcome: outcome.kind });
  memory.heldUpAct.clear();
  if (outcome.kind === 'Done') {
    reporter.tell(cluster, act.kind, doneNote(act, plan));
    return { againAfterMs: memory.requeueBackoff.afterAct(act) };
  }
  log.write('info', outcome.kind === 'Refused' ? 'act_refused' : 'act_superseded', {
    kind: act.kind,
    why: outcome.why,
  });
  if (outcome.kind === 'Superseded') return { againAfterMs: memory.requeueBackoff.afterAct(act) + STALE_VIEW_MS };
  const problem = stableMessage(outcome.why);
  await holdUp(problem, refusedNote(act, plan, problem));
  return { againAfterMs: REFUSED_MS };
}
