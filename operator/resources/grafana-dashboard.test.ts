import assert from 'node:assert/strict';
import { test } from 'node:test';
import members from '../../charts/quorate/files/dashboards/members.json' with { type: 'json' };
import { grafanaDashboard } from './grafana-dashboard.ts';
import { clusterOf } from './testing/specs.ts';

type Variable = { readonly name: string; readonly type: string; readonly query: string };

const cluster = clusterOf();
const { spec } = grafanaDashboard(cluster);
const dashboard = JSON.parse(spec.json) as typeof members;
const variables = dashboard.templating.list as unknown as readonly Variable[];

test("a cluster's dashboard shows only that cluster and has a member selector", () => {
  const fixed = variables.filter(({ type }) => type === 'constant').map(({ name, query }) => [name, query]);
  assert.deepEqual(fixed, [
    ['namespace', 'apps'],
    ['cluster', 'db'],
  ]);
  assert.deepEqual(
    variables.map(({ name }) => name),
    ['datasource', 'namespace', 'cluster', 'member'],
  );
  for (const panel of dashboard.panels.flatMap((one) => [one, ...(one.panels ?? [])])) {
    for (const { expr } of panel.targets ?? []) {
      assert.match(expr, /namespace=~"\$namespace",quorate_dev_cluster=~"\$cluster"/, panel.title);
    }
  }
});

test("a cluster's dashboard has the chart's panels with its own name and UID", () => {
  assert.deepEqual(dashboard.panels, members.panels);
  assert.notEqual(dashboard.uid, members.uid);
  assert.match(dashboard.uid, /^[-_A-Za-z0-9]{1,40}$/);
  assert.equal(dashboard.title, 'Quorate / Members of apps/db');
  const other = grafanaDashboard({ ...cluster, metadata: { ...cluster.metadata, uid: 'other' } });
  assert.notEqual((JSON.parse(other.spec.json) as typeof members).uid, dashboard.uid);
});

test("a cluster's dashboard selects every Grafana instance in every namespace", () => {
  assert.deepEqual(spec.instanceSelector, {});
  assert.equal(spec.allowCrossNamespaceImport, true);
});
