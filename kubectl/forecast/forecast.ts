/**
 * Tells what the operator would do, one act after the other. It asks the operator's own decision function again after
 * each act, with what that act leads to when all goes well. Where somebody else has to do something first, it ends
 * there and says so.
 */

import type { RaftCluster } from '../../operator/api/types.ts';
import { viewOf } from '../../operator/decide/cluster-view.ts';
import { decide } from '../../operator/decide/decide.ts';
import type { Action, Plan } from '../../operator/decide/types.ts';
import type { Observed } from '../../operator/observe/types.ts';
import { afterAction } from './after-action.ts';
import { settle } from './settle.ts';

export type Step = { readonly action: Action; readonly subject: string; readonly reason: string };

export type Forecast = {
  readonly steps: readonly Step[];
  /**
   * How the forecast ends. `Done`: nothing is left to do. `Waits`: the operator can do no more by itself, and `plan`
   * says what it waits for. `Open`: what comes after the last step depends on how that goes.
   */
  readonly end: 'Done' | 'Waits' | 'Open';
  readonly plan: Plan;
};

export type TemplateHashes = (cluster: RaftCluster) => Observed['templateHashes'];

/** The most steps of a forecast: no change needs so many, so one that gets there goes in circles. */
const MOST_STEPS = 300;

export function forecast(observed: Observed, templateHashes: TemplateHashes): Forecast {
  const steps: Step[] = [];
  let now = observed;
  for (;;) {
    const decision = decide(viewOf(now));
    const { action, plan } = decision;
    const next = settle(now, decision);
    if (action === null) {
      // Without an act time goes on: child objects are written, pods start and members catch up. The next act may wait
      // for that.
      if (next === now) return { steps, end: plan.action === 'Steady' ? 'Done' : 'Waits', plan };
      now = next;
      continue;
    }
    steps.push({ action, subject: plan.subject, reason: plan.reason });
    const after = steps.length < MOST_STEPS ? afterAction(next, action) : null;
    if (after === null) return { steps, end: 'Open', plan };
    now = { ...after, templateHashes: templateHashes(after.cluster) };
  }
}
