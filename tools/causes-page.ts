/** The reference page on member causes, with its table generated from operator/decide/view/causes.ts. */
import { type CausePolicy, causes, startTimeouts } from '../operator/decide/view/causes.ts';
import { replaceRows } from './generated-table.ts';

export const CAUSES_PAGE = 'docs/reference/operator-rules.md';

const HEADER = '| Cause | Replacement | Recovery | Trial | Repair |\n|---|---|---|--:|--:|\n';

const replacements: Readonly<Record<CausePolicy['replacement'], string>> = {
  Never: 'Never',
  AtOnce: 'Immediately',
  AfterTimeout: 'Healing timer, if the template is ruled out',
  OnDeadNode: '`healing.deadNodeAfterSeconds`, if set',
  AfterDiskTimeout: 'Healing timer, from the loss of the node',
};

const recoveries: Readonly<Record<CausePolicy['recovery'], string>> = {
  Never: 'Never',
  AtOnce: 'Immediately',
  AfterTimeout: 'Healing timer',
  UnlessTemplate: 'Healing timer, unless the template is suspect',
};

export function causesPage(): string {
  const permitting = Object.values(causes).filter(
    ({ replacement, recovery }) => replacement !== 'Never' || recovery !== 'Never',
  );
  return replaceRows(CAUSES_PAGE, HEADER, permitting.map(formatRow));
}

function formatRow({ description, replacement, recovery, start }: CausePolicy): string {
  const timeouts = start === null ? undefined : startTimeouts[start];
  const timers = [timeouts?.trialMs, timeouts?.repairMs].map(formatTimeout);
  return `| ${[description, replacements[replacement], recoveries[recovery], ...timers].join(' | ')} |`;
}

function formatTimeout(ms: number | undefined): string {
  if (ms === undefined) return 'Never';
  return ms < 60_000 ? `${ms / 1000} s` : `${ms / 60_000} min`;
}
