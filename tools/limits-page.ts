/** The reference page on limits, with its table generated from node/admission/limit-table.ts. */
import { readFileSync } from 'node:fs';
import { LIMITS } from '../node/admission/limit-table.ts';

export const LIMITS_PAGE = 'docs/reference/limits.md';

const HEADER = '| Limit | Capacity | At the limit | Remedy |\n|---|---|---|---|\n';

export function limitsPage(): string {
  const page = readFileSync(LIMITS_PAGE, 'utf8');
  const start = page.indexOf(HEADER);
  if (start < 0) throw new Error(`${LIMITS_PAGE} has no table with this header:\n${HEADER}`);
  const rows = Object.entries(LIMITS).map(
    ([name, { capacity, effect, remedy }]) =>
      `| \`${name}\` | ${capacity.toLocaleString('en-US')} | ${effect} | ${remedy} |`,
  );
  return page.slice(0, start) + HEADER + rows.join('\n') + page.slice(page.indexOf('\n\n', start));
}
