/** Lists the panel queries of a dashboard. */
import { type DashboardName, expandQuery, listPanels } from './dashboard-file.ts';

export type PanelQuery = { readonly panel: string; readonly expr: string; readonly legend: string };

/**
 * Every query, with each variable set to All, and both the rate interval and the period to `interval`. Hidden zeros
 * are included, so that a test can tell a quiet panel from a broken one.
 */
export function panelQueries(dashboard: DashboardName, interval: string): readonly PanelQuery[] {
  return listPanels(dashboard).flatMap(({ title, targets = [] }) =>
    targets.map(({ expr, legendFormat = '' }) => ({
      panel: title,
      expr: expandQuery(expr.replace(/ != 0$/, ''), { __rate_interval: interval, __range: interval }),
      legend: legendFormat,
    })),
  );
}
