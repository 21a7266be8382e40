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

const exemptions: Readonly<Record<NonNullable<CausePolicy['exemption']>, string>> = {
  Always: '. Exempt from the hourly limit.',
  IfNodeDeleted: '. Exempt from the hourly limit if the Node is deleted.',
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

function formatRow({ description, replacement, exemption, recovery, start }: CausePolicy): string {
  const timeouts = start === null ? undefined : startTimeouts[start];
  const timers = [timeouts?.trialMs, timeouts?.repairMs].map(formatTimeout);
  const when = replacements[replacement] + (exemption === undefined ? '' : exemptions[exemption]);
  return `| ${[description, when, recoveries[recovery], ...timers].join(' | ')} |`;
}

function formatTimeout(ms: number | undefined): string {
  if (ms === undefined) return 'Never';
  return ms < 60_000 ? `${ms / 1000} s` : `${ms / 60_000} min`;
}
