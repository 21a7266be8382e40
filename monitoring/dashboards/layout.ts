/** Positions panels on Grafana's grid. The panels of a line share its full width, so there are no holes. */
import type { GridPos } from '@grafana/grafana-foundation-sdk/dashboard';
import type { Panel } from './types.ts';

export const GRID_COLUMNS = 24;
const HEIGHTS: Readonly<Record<Panel['kind'], number>> = { tile: 3, graph: 7, table: 7 };
const MAX_PANELS_PER_LINE = 3;

type Layout = { readonly cells: readonly { panel: Panel; gridPos: GridPos }[]; readonly bottom: number };

export function layOut(lines: readonly (readonly Panel[])[], top: number): Layout {
  const cells = [];
  let y = top;
  for (const line of lines) {
    const w = GRID_COLUMNS / line.length;
    const h = Math.max(...line.map(({ kind }) => HEIGHTS[kind]));
    cells.push(...line.map((panel, index) => ({ panel, gridPos: { x: index * w, y, w, h } })));
    y += h;
  }
  return { cells, bottom: y };
}

/** Distributes the panels evenly over as few lines as possible. */
export function splitIntoLines(panels: readonly Panel[]): Panel[][] {
  const lineCount = Math.ceil(panels.length / MAX_PANELS_PER_LINE);
  const start = (line: number): number => Math.ceil((line * panels.length) / lineCount);
  return Array.from({ length: lineCount }, (_, line) => panels.slice(start(line), start(line + 1)));
}
