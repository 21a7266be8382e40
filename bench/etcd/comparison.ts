/** Builds a table that compares two systems over several rounds. */
import { markdownTable } from '../markdown-table.ts';
import type { Cost } from './run-load.ts';

/** The results of one system, with one item per round. */
export type Rounds = {
  readonly costs: ReadonlyMap<string, readonly Cost[]>;
  /** Single figures by title. Lower is better. */
  readonly figures: ReadonlyMap<string, readonly number[]>;
};

/** The ratio of the medians. A value above 1 means that `ours` is better. */
export function ratio(ours: readonly number[], theirs: readonly number[], higherIsBetter: boolean): number {
  const [mine, other] = [median(ours), median(theirs)];
  if (mine === other) return 1;
  return higherIsBetter ? mine / other : other / mine;
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

type Column = {
  readonly title: string;
  readonly of: (cost: Cost) => number | null;
  readonly digits: number;
  readonly up: boolean;
};

const columns: readonly Column[] = [
  { title: 'requests/s', of: (cost) => cost.perSecond, digits: 0, up: true },
  { title: 'p50 ms', of: (cost) => cost.p50Ms, digits: 2, up: false },
  { title: 'p99 ms', of: (cost) => cost.p99Ms, digits: 2, up: false },
  { title: 'watch p99 ms', of: (cost) => cost.watchP99Ms, digits: 2, up: false },
  { title: 'CPU µs/request', of: (cost) => cost.cpuUsPerRequest, digits: 0, up: false },
  { title: 'client CPU µs/request', of: (cost) => cost.clientCpuUsPerRequest ?? null, digits: 0, up: false },
  { title: 'resident MiB', of: (cost) => cost.residentBytes / 2 ** 20, digits: 0, up: false },
];

/** The comparison as Markdown: a table of the workloads, if there are any, and a paragraph for each single figure. */
export function table(ours: Rounds, theirs: Rounds): string {
  const rows: string[][] = [];
  for (const [load, mine] of ours.costs) {
    const other = theirs.costs.get(load)!;
    const cells = columns.map(({ of, digits, up }) => cell(mine.map(of), other.map(of), digits, up));
    rows.push([load, ...cells]);
  }
  const blocks = rows.length === 0 ? [] : [markdownTable(['workload', ...columns.map(({ title }) => title)], rows)];
  for (const [title, mine] of ours.figures) {
    const other = theirs.figures.get(title);
    blocks.push(`${title}: ${other === undefined ? median(mine).toFixed(1) : cell(mine, other, 0, false)}`);
  }
  return blocks.join('\n\n');
}

/**
 * Formats our median, their median, the ratio in bold, and the lowest and highest ratio of a round. A dash means that
 * there is nothing to compare: the load has a fixed rate, or the time is too short to measure.
 */
export function cell(
  ours: readonly (number | null)[],
  theirs: readonly (number | null)[],
  digits: number,
  up: boolean,
): string {
  if (!areNumbers(ours) || !areNumbers(theirs)) return '–';
  const [mine, other] = [median(ours), median(theirs)];
  const compared = mine > 0 && other > 0 ? ratio(ours, theirs, up).toFixed(2) : '–';
  return `${mine.toFixed(digits)} / ${other.toFixed(digits)} **${compared}**${formatSpread(ours, theirs, up)}`;
}

function formatSpread(ours: readonly number[], theirs: readonly number[], up: boolean): string {
  if (ours.length < 2 || [...ours, ...theirs].some((value) => value <= 0)) return '';
  const ratios = ours.map((mine, round) => ratio([mine], [theirs[round]!], up));
  return ` (${Math.min(...ratios).toFixed(2)}–${Math.max(...ratios).toFixed(2)})`;
}

function areNumbers(values: readonly (number | null)[]): values is readonly number[] {
  return values.every((value) => value !== null);
}
