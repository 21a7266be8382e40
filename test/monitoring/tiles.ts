/** Evaluates a dashboard's tiles, with their value mappings and thresholds. */
import {
  type DashboardName,
  expandLegend,
  expandQuery,
  type Panel,
  readDashboard,
  type Variables,
} from './dashboard-file.ts';
import type { Prometheus, Sample } from './prometheus.ts';

/**
 * What each tile shows, from left to right, such as `2 of 3 (orange)`. Several series are separated by commas. The name
 * above a value is included only if the variables list several clusters.
 */
export async function readTiles(
  prometheus: Prometheus,
  dashboard: DashboardName,
  variables: Variables,
  atMs?: number,
): Promise<string[]> {
  const tiles = readDashboard(dashboard).panels.filter(({ type }) => type === 'stat');
  const includesNames = variables['cluster']?.includes('|') ?? false;
  return Promise.all(
    tiles.map(async (tile) =>
      showTile(tile, await prometheus.query(expandQuery(tile.targets![0]!.expr, variables), atMs), includesNames),
    ),
  );
}

function showTile(
  { targets, options, fieldConfig }: Panel,
  samples: readonly Sample[],
  includesNames: boolean,
): string {
  const { noValue, mappings, thresholds } = fieldConfig.defaults;
  if (samples.length === 0) return `${options.textMode === 'name' ? '' : noValue} (${thresholds.steps[0]!.color})`;
  const shown = samples.map(({ metric, value: [, value] }) => {
    const mapped = mappings.find((mapping) => value in mapping.options)?.options[value];
    const { color } =
      mapped ?? thresholds.steps.findLast((step) => step.value === null || step.value <= Number(value))!;
    const name = expandLegend(targets![0]!.legendFormat!, metric);
    if (options.textMode === 'name') return `${name} (${color})`;
    const isNamed = samples.length > 1 || (includesNames && options.textMode === 'value_and_name');
    return `${isNamed ? `${name} ` : ''}${mapped?.text ?? value} (${color})`;
  });
  return shown.join(', ');
}
