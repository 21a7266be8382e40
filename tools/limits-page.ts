/** The reference page on limits, with its table generated from node/admission/limit-table.ts. */

import { LIMITS } from '../node/admission/limit-table.ts';
import { replaceRows } from './generated-table.ts';

export const LIMITS_PAGE = 'docs/reference/limits.md';

const HEADER = '| Limit | Capacity | At the limit | Remedy |\n|---|---|---|---|\n';

export function limitsPage(): string {
  const rows = Object.entries(LIMITS).map(
    ([name, { capacity, effect, remedy }]) =>
      `| \`${name}\` | ${capacity.toLocaleString('en-US')} | ${effect} | ${remedy} |`,
  );
  return replaceRows(LIMITS_PAGE, HEADER, rows);
}
