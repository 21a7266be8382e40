/** Formats a forecast (the operator's predicted actions) as numbered steps followed by the outcome. */
import { describeStep, traitsOf } from '../../operator/plan/action-table.ts';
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

function stepText({ action, reason }: Step, cluster: string): string {
  const text = describeStep(action, cluster);
  return traitsOf(action).isSelfExplanatory ? text : `${text}: ${reason}`;
}
