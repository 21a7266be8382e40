/** Converts a dashboard definition to Grafana's JSON. */

import { crc32 } from 'node:zlib';
import * as sdk from '@grafana/grafana-foundation-sdk/dashboard';
import { buildPanel, DATASOURCE } from './build-panel.ts';
import { GRID_COLUMNS, layOut, splitIntoLines } from './layout.ts';
import type { Dashboard, Row, Variable } from './types.ts';

export function buildDashboard({
  uid,
  title,
  description,
  variables,
  annotations,
  overview,
  rows,
}: Dashboard): sdk.Dashboard {
  const builder = new sdk.DashboardBuilder(title)
    .uid(uid)
    .description(description)
    .tags(['quorate'])
    .refresh('30s')
    .time({ from: 'now-1h', to: 'now' })
    .tooltip(sdk.DashboardCursorSync.Crosshair)
    .withVariable(new sdk.DatasourceVariableBuilder('datasource').label('Data source').type('prometheus'));
  for (const variable of variables) builder.withVariable(queryVariable(variable));
  const { cells, bottom } = layOut(overview, 0);
  return {
    ...builder.build(),
    annotations: {
      list: annotations.map(({ name, query }) => ({
        name,
        datasource: DATASOURCE,
        enable: true,
        iconColor: 'purple',
        expr: query.expr,
        step: '15s',
        titleFormat: query.legend,
      })),
    },
    panels: [
      ...cells.map(({ panel, gridPos }) => ({ ...buildPanel(panel), id: deriveId('Overview', panel.title), gridPos })),
      ...rows.map((row, index) => buildRow(row, bottom + index)),
    ],
  };
}

function buildRow({ title, panels }: Row, y: number): sdk.RowPanel {
  const { cells } = layOut(splitIntoLines(panels), y + 1);
  return {
    type: 'row',
    id: deriveId(title),
    title,
    collapsed: true,
    gridPos: { x: 0, y, w: GRID_COLUMNS, h: 1 },
    panels: cells.map(({ panel, gridPos }) => ({ ...buildPanel(panel), id: deriveId(title, panel.title), gridPos })),
  };
}

/** A link to a panel contains its ID, which therefore must not change when other panels are added. */
function deriveId(...titles: readonly string[]): number {
  return 1 + (crc32(titles.join('/')) % 1_000_000);
}

function queryVariable({ name, label, query }: Variable): sdk.QueryVariableBuilder {
  return (
    new sdk.QueryVariableBuilder(name)
      .label(label)
      .query(query)
      .datasource(DATASOURCE)
      .refresh(sdk.VariableRefresh.OnTimeRangeChanged)
      .sort(sdk.VariableSort.AlphabeticalAsc)
      .multi(true)
      .includeAll(true)
      // `All` also matches series that lack the label, such as those of members outside Kubernetes.
      .allValue('.*')
      .current({ text: 'All', value: '$__all' })
  );
}
