/** Tests the grid, the IDs and the links of the generated dashboards. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { memberAlerts } from '../../monitoring/alerts/member-alerts.ts';
import { operatorAlerts } from '../../monitoring/alerts/operator-alerts.ts';
import { expandLegend, listPanels, type Panel, readDashboard } from './dashboard-file.ts';

/** A grid line is 38 pixels high. A 900-pixel screen has about 650 below the browser's and Grafana's toolbars. */
const SCREEN_LINES = 17;
/** Client-side apply copies a ConfigMap into an annotation. */
const MAX_ANNOTATION_BYTES = 256 << 10;
const ALERTS_WITHOUT_A_PANEL = ['QuorateLimitNear', 'QuorateStandbyBehind'];

/** The space for text in a stat panel on a screen that is 1,366 pixels wide, by Grafana's layout constants. */
function measureTile({ gridPos: { w, h } }: Panel): { widthPixels: number; heightPixels: number } {
  const [page, row, gap, header, borders, padding] = [1366 - 32, 30, 8, 32, 2, 16];
  return {
    widthPixels: (w * (page + gap)) / 24 - gap - borders - padding,
    heightPixels: h * (row + gap) - gap - header - borders - padding,
  };
}

/** A tile's longest texts, each with its font size in pixels. */
function listTileTexts({ options: { textMode, text }, fieldConfig, targets }: Panel): (readonly [string, number])[] {
  const [namespace, cluster] = ['payments-staging', 'orders-v2'];
  const labels = { namespace, quorate_dev_cluster: cluster, scope: `${namespace}/${cluster}`, text: `${cluster}-2` };
  const legend = expandLegend(targets![0]!.legendFormat!, labels);
  const { titleSize = 0, valueSize = 0 } = text ?? {};
  if (textMode === 'name') return [[legend, valueSize]];
  const { mappings, noValue } = fieldConfig.defaults;
  const values = [noValue, ...mappings.flatMap(({ options }) => Object.values(options).map((state) => state.text))];
  return [
    [legend, titleSize],
    [values.sort((a, b) => b.length - a.length)[0]!, valueSize],
  ];
}

function assertFillsGrid(panels: readonly Panel[], top: number): void {
  const cells = new Set<number>();
  for (const {
    title,
    gridPos: { x, y, w, h },
  } of panels) {
    assert.ok([x, y, w, h].every(Number.isInteger) && x >= 0 && x + w <= 24 && y >= top, `${title} is off the grid`);
    for (let at = 0; at < w * h; at++) {
      const cell = (y + Math.floor(at / w)) * 24 + x + (at % w);
      assert.ok(!cells.has(cell), `${title} overlaps another panel`);
      cells.add(cell);
    }
  }
  const bottom = Math.max(...panels.map(({ gridPos: { y, h } }) => y + h));
  assert.equal(cells.size, (bottom - top) * 24, 'the grid has a hole');
}

for (const [name, variables, alerts] of [
  ['members', ['datasource', 'namespace', 'cluster', 'member'], memberAlerts],
  ['operator', ['datasource', 'namespace', 'cluster'], operatorAlerts],
] as const) {
  describe(`the ${name} dashboard`, () => {
    const dashboard = readDashboard(name);
    const text = JSON.stringify(dashboard, null, 2);
    const rows = dashboard.panels.filter(({ type }) => type === 'row');

    test('fills the grid without overlaps or holes', () => {
      assertFillsGrid(dashboard.panels, 0);
      for (const { panels, gridPos } of rows) assertFillsGrid(panels!, gridPos.y + 1);
    });

    test('has one screen of panels above its collapsed rows', () => {
      assert.ok(rows.every(({ collapsed }) => collapsed));
      assert.ok(dashboard.panels.every(({ type, gridPos: { y, h } }) => type === 'row' || y + h <= SCREEN_LINES));
    });

    test('has tiles whose text is legible and fits', () => {
      const [lineHeight, characterWidth] = [1.2, 0.6];
      for (const tile of dashboard.panels.filter(({ type }) => type === 'stat')) {
        // Otherwise series would share the height, and the name would share a line with the value.
        assert.deepEqual([tile.options.orientation, tile.options.wideLayout], ['vertical', false]);
        const { widthPixels, heightPixels } = measureTile(tile);
        // Grafana leaves a gap between a centered name and its value.
        let usedPixels = tile.options.textMode === 'value_and_name' ? 7 : 0;
        for (const [shown, fontPixels] of listTileTexts(tile)) {
          assert.ok(fontPixels >= 12, `${tile.title} has a font of ${fontPixels} pixels`);
          usedPixels += Math.ceil((shown.length * characterWidth * fontPixels) / widthPixels) * lineHeight * fontPixels;
        }
        assert.ok(usedPixels <= heightPixels, `${tile.title} needs ${usedPixels} of ${heightPixels} pixels`);
      }
    });

    test('gives each panel and row its own ID', () => {
      const ids = listPanels(name).map(({ id }) => id);
      assert.deepEqual(
        [...new Set(ids)].filter((id) => id > 0),
        ids,
      );
    });

    test('keeps the UID and the variables of saved links', () => {
      assert.equal(dashboard.uid, `quorate-${name}`);
      assert.deepEqual(
        dashboard.templating.list.map((variable) => variable.name),
        variables,
      );
    });

    test('refers to the runbook of each alert', () => {
      const runbooks = [...text.matchAll(/Runbook: (\w+) \(docs\/runbooks\//g)].map(([, alert]) => alert);
      const expected = alerts.map((alert) => alert.name).filter((alert) => !ALERTS_WITHOUT_A_PANEL.includes(alert));
      assert.deepEqual(new Set(runbooks), new Set(expected));
    });

    test('is small enough for kubectl apply', () => {
      assert.ok(JSON.stringify(text).length < 0.9 * MAX_ANNOTATION_BYTES);
    });
  });
}
