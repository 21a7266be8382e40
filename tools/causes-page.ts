/** The reference page on member causes, with its table generated from operator/view/causes.ts. */
import { type CausePolicy, causes } from '../operator/view/causes.ts';
import { replaceRows } from './generated-table.ts';

export const CAUSES_PAGE = 'docs/reference/operator-rules.md';

const HEADER = '| Cause | Replacement | Recovery |\n|---|---|---|\n';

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
  const rows = Map.groupBy(permitting, formatPolicy)
    .entries()
    .map(([policy, group]) => `| ${group.map(({ description }) => description).join(' <br>')} | ${policy} |`);
  return replaceRows(CAUSES_PAGE, HEADER, rows.toArray());
}

function formatPolicy({ replacement, exemption, recovery }: CausePolicy): string {
  const when = replacements[replacement] + (exemption === undefined ? '' : exemptions[exemption]);
  return `${when} | ${recoveries[recovery]}`;
}
