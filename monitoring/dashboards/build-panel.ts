/** Converts a panel definition to Grafana's JSON. */
import * as common from '@grafana/grafana-foundation-sdk/common';
import * as sdk from '@grafana/grafana-foundation-sdk/dashboard';
import { DataqueryBuilder, PromQueryFormat } from '@grafana/grafana-foundation-sdk/prometheus';
import { PanelBuilder as StatBuilder } from '@grafana/grafana-foundation-sdk/stat';
import { PanelBuilder as TableBuilder } from '@grafana/grafana-foundation-sdk/table';
import { PanelBuilder as TimeseriesBuilder } from '@grafana/grafana-foundation-sdk/timeseries';
import { memberAlerts } from '../alerts/member-alerts.ts';
import { operatorAlerts } from '../alerts/operator-alerts.ts';
import { runbookPath } from '../alerts/types.ts';
import type { Column, Graph, Panel, State, Table, Tile } from './types.ts';

export const DATASOURCE = { type: 'prometheus', uid: '$datasource' };

const TEXT_MODES = { legend: common.BigValueTextMode.Name, legendAndValue: common.BigValueTextMode.ValueAndName };
/** Grafana's automatic sizes have no minimum. A legend that stands alone may wrap, because it includes the cluster. */
const FONT_PIXELS = { value: 24, name: 12, legend: 15 };

export function buildPanel(panel: Panel): sdk.Panel {
  const runbooks = (panel.alerts ?? []).map(runbookLine);
  return createBuilder(panel)
    .title(panel.title)
    .description([panel.description, ...runbooks].join('\n\n'))
    .datasource(DATASOURCE)
    .build();
}

/** The chart turns this line into a link if a base URL is configured, as it does for alerts. */
function runbookLine(name: string): string {
  const alert = [...memberAlerts, ...operatorAlerts].find((one) => one.name === name);
  if (alert === undefined) throw new Error(`a panel names the alert ${name}, which is not in monitoring/alerts/`);
  return `Runbook: ${name} (${runbookPath(alert)})`;
}

function createBuilder(panel: Panel): TimeseriesBuilder | StatBuilder | TableBuilder {
  switch (panel.kind) {
    case 'graph':
      return timeseries(panel);
    case 'tile':
      return stat(panel);
    case 'table':
      return table(panel);
  }
}

function timeseries({ unit, queries, hidesZeros, isDiscrete, max }: Graph): TimeseriesBuilder {
  const panel = new TimeseriesBuilder()
    .unit(unit)
    .min(0)
    .fillOpacity(hidesZeros ? 25 : 5)
    .lineWidth(2)
    // A single sample between two gaps has no line.
    .showPoints(hidesZeros ? common.VisibilityMode.Always : common.VisibilityMode.Never)
    .legend(
      new common.VizLegendOptionsBuilder()
        .showLegend(true)
        .displayMode(common.LegendDisplayMode.List)
        .placement(common.LegendPlacement.Bottom),
    )
    .tooltip(
      new common.VizTooltipOptionsBuilder().mode(common.TooltipDisplayMode.Multi).sort(common.SortOrder.Descending),
    );
  if (hidesZeros) panel.noValue('None');
  if (isDiscrete) panel.decimals(0).lineInterpolation(common.LineInterpolation.StepAfter);
  if (max !== undefined) panel.max(max);
  for (const [index, { expr, legend, color }] of queries.entries()) {
    panel.withTarget(target(hidesZeros ? `(${expr}) != 0` : expr, index).legendFormat(legend));
    if (color === undefined) continue;
    panel.withOverride({
      matcher: { id: 'byFrameRefID', options: refId(index) },
      properties: [{ id: 'color', value: { mode: 'fixed', fixedColor: color } }],
    });
  }
  return panel;
}

function stat({ query, shows, thresholds = [], states = [] }: Tile): StatBuilder {
  // A tile without data gets the first color.
  const steps = [{ value: null, color: 'orange' }, ...thresholds.map(({ from, color }) => ({ value: from, color }))];
  return new StatBuilder()
    .unit('none')
    .noValue('No data')
    .colorMode(common.BigValueColorMode.BackgroundSolid)
    .orientation(common.VizOrientation.Vertical)
    .wideLayout(false)
    .justifyMode(common.BigValueJustifyMode.Center)
    .text(
      new common.VizTextDisplayOptionsBuilder()
        .titleSize(FONT_PIXELS.name)
        .valueSize(shows === 'legend' ? FONT_PIXELS.legend : FONT_PIXELS.value),
    )
    .graphMode(common.BigValueGraphMode.None)
    .textMode(shows === undefined ? common.BigValueTextMode.Auto : TEXT_MODES[shows])
    .reduceOptions(new common.ReduceDataOptionsBuilder().calcs(['lastNotNull']))
    .thresholds(new sdk.ThresholdsConfigBuilder().mode(sdk.ThresholdsMode.Absolute).steps(steps))
    .mappings(valueMappings(states))
    .withTarget(target(query.expr, 0).legendFormat(query.legend).instant());
}

function table({ columns, sortBy }: Table): TableBuilder {
  const queries = columns.filter((column) => 'expr' in column);
  const fields = columns.map((column) =>
    'expr' in column ? `Value #${refId(queries.indexOf(column))}` : column.label,
  );
  const options = {
    excludeByName: { Time: true },
    indexByName: Object.fromEntries(fields.map((field, index) => [field, index])),
    renameByName: Object.fromEntries(fields.map((field, index) => [field, columns[index]!.title])),
  };
  return new TableBuilder()
    .targets(queries.map(({ expr }, index) => target(expr, index).format(PromQueryFormat.Table).instant()))
    .withTransformation({ id: 'merge', options: {} })
    .withTransformation({ id: 'organize', options })
    .sortBy([new common.TableSortByFieldStateBuilder().displayName(sortBy).desc(true)])
    .overrides(
      columns.map((column) => ({
        matcher: { id: 'byName', options: column.title },
        properties: columnProperties(column),
      })),
    );
}

function columnProperties(column: Column): sdk.DynamicConfigValue[] {
  if ('label' in column) return column.link === undefined ? [] : [{ id: 'links', value: [column.link] }];
  if (column.states === undefined) {
    return [
      { id: 'unit', value: column.unit ?? 'none' },
      { id: 'noValue', value: 'None' },
    ];
  }
  return [
    { id: 'mappings', value: valueMappings(column.states) },
    { id: 'custom.cellOptions', value: { type: 'color-background', mode: 'basic' } },
  ];
}

function valueMappings(states: readonly State[]): sdk.ValueMapping[] {
  return states.map(({ value, ...result }) => ({ type: sdk.MappingType.ValueToText, options: { [value]: result } }));
}

function target(expr: string, index: number): DataqueryBuilder {
  return new DataqueryBuilder().refId(refId(index)).datasource(DATASOURCE).expr(expr);
}

function refId(index: number): string {
  return String.fromCharCode('A'.charCodeAt(0) + index);
}
