/** The reference page on limits, with its table generated from node/admission/limit-table.ts. */

import { LIMITS } from '../node/admission/limit-table.ts';
import { replaceRows } from './generated-table.ts';

export const LIMITS_PAGE = 'docs/reference/limits.md';

const HEADER = '| Limit and capacity | At the limit |\n|---|---|\n';

export function limitsPage(): string {
  const alike = Map.groupBy(Object.entries(LIMITS), ([, { effect, remedy }]) => `${effect} ${remedy}`);
  const rows = [...alike.values()].map((limits) => {
    const capacities = limits.map(([name, { capacity }]) => `\`${name}\`: ${capacity.toLocaleString('en-US')}`);
    return `| ${capacities.join('; ')} | ${limits[0]![1].effect} |`;
  });
  return replaceRows(LIMITS_PAGE, HEADER, rows);
}
