/**
 * Predicts the operator's actions. It calls the operator's own decision function repeatedly, assuming each time that
 * the previous action succeeded. If progress requires outside intervention, the forecast stops there and says so.
 */

import { restoresOwnBackups } from '../../operator/api/restore.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { decide } from '../../operator/decide/decide.ts';
import type { Observed } from '../../operator/observe/types.ts';
import type { Action } from '../../operator/plan/actions.ts';
import type { Plan } from '../../operator/plan/decision.ts';
import { accessRestricted } from '../../operator/procedures/access/status.ts';
import { viewOf } from '../../operator/view/cluster-view.ts';
import { failedTemplateOf } from '../../operator/view/failed-template.ts';
import { afterAction } from './after-action.ts';
import { settle } from './settle.ts';

export type Step = { readonly action: Action; readonly subject: string; readonly reason: string };

export type Forecast = {
  readonly steps: readonly Step[];
  /**
   * How the forecast ends:
   * - `Done`: nothing is left to do.
   * - `Waits`: the operator cannot proceed on its own, and `plan` says what it is waiting for.
   * - `Open`: further steps depend on the outcome of the last step.
   */
  readonly end: 'Done' | 'Waits' | 'Open';
  readonly plan: Plan;
  /** Who can connect afterward. Absent unless that changes. */
  readonly access?: string;
};

export type TemplateHashes = (cluster: RaftCluster) => Observed['templateHashes'];

/** The maximum number of steps. No change needs this many, so a forecast that reaches it is looping. */
const MOST_STEPS = 300;

/** What follows depends on the backups, which only the restore pod reads. */
const RESTORING: Plan = {
  action: 'Wait',
  subject: '',
  reason: 'a restore is in progress; run this command again when it has finished',
  blockers: [],
};

export function forecast(observed: Observed, templateHashes: TemplateHashes): Forecast {
  const steps: Step[] = [];
  // The operator saves a template's failure in the status before it acts.
  const failedTemplate = failedTemplateOf(viewOf(observed));
  let now: Observed = {
    ...observed,
    cluster: { ...observed.cluster, status: { ...observed.cluster.status, failedTemplate } },
  };
  let actions = 0;
  for (;;) {
    if (restoresOwnBackups(now.cluster)) return { steps, end: 'Waits', plan: RESTORING };
    const decision = decide(viewOf(now));
    const { action, plan } = decision;
    const next = settle(now, decision);
    if (action === null) {
      // Even without an action, the state can change: the operator writes child objects, pods start and members catch
      // up. Stop only when nothing changes, because such a change may enable the next action.
      if (next === now)
        return { steps, end: plan.action === 'Steady' ? 'Done' : 'Waits', plan, ...accessChange(observed, now) };
      now = next;
      continue;
    }
    // Every restart of a rollout is a trial, so these records would only repeat the restarts.
    const isRoutine = action.kind === 'Record' && ['TrialStarted', 'TrialPassed'].includes(action.event.reason);
    if (!isRoutine) steps.push({ action, subject: plan.subject, reason: plan.reason });
    const after = ++actions < MOST_STEPS ? afterAction(next, action) : null;
    if (after === null) return { steps, end: 'Open', plan, ...accessChange(observed, next) };
    now = { ...after, templateHashes: templateHashes(after.cluster) };
  }
}

function accessChange(before: Observed, after: Observed): Pick<Forecast, 'access'> {
  const [from, to] = [accessRestricted({ view: viewOf(before) }), accessRestricted({ view: viewOf(after) })];
  // Only members can tell whether existing data has authentication enabled.
  const isGuess = to.status === 'Unknown' || (from.status === 'Unknown' && before.cluster.status.hasFormed === true);
  return isGuess || from.reason === to.reason ? {} : { access: to.message };
}
