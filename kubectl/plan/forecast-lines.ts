/** Formats a forecast (the operator's predicted actions) as numbered steps followed by the outcome. */
import type { Action } from '../../operator/plan/actions.ts';
import { describeAction } from './describe-action.ts';
import type { Forecast, Step } from './forecast.ts';

export function forecastLines(cluster: string, { steps, end, plan, access }: Forecast): string[] {
  const width = String(steps.length).length;
  const lines = steps.map((step, index) => `${String(index + 1).padStart(width)}. ${stepText(step, cluster)}`);
  if (access !== undefined) lines.push(`Access changes. ${access}`);
  switch (end) {
    case 'Done':
      return lines.length === 0
        ? ['Nothing to do: the cluster matches its spec.']
        : [...lines, 'The cluster then matches its spec.'];
    case 'Waits':
      return [
        ...lines,
        `${steps.length === 0 ? 'The operator waits' : 'The operator then waits'}: ${plan.reason}.`,
        ...plan.blockers.filter((blocker) => blocker !== plan.reason).map((blocker) => `  ${blocker}`),
      ];
    case 'Open':
      return [...lines, 'Further steps depend on the outcome of the last one.'];
  }
}

/**
 * The actions that are shown without a reason. A `Record` action (a status update) has the reason in its message. The
 * other two are routine steps for a new member and need no reason.
 */
const plain: ReadonlySet<Action['kind']> = new Set(['Record', 'MarkVolume', 'Join']);

function stepText({ action, reason }: Step, cluster: string): string {
  const text = describeAction(action, cluster);
  return plain.has(action.kind) ? text : `${text}: ${reason}`;
}
