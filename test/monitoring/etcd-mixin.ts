/** Evaluates etcd's monitoring mixin, which is part of etcd's Go module. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';

const MODULE = 'go.etcd.io/etcd/v3@v3.7.3';
const MODULE_SUM = 'h1:kwQCa2WSbhLRB9aR1F/UCCGMErwaDKZFHqZzS9cfLGo=';

export type MixinAlert = { readonly alert: string; readonly expr: string };

export type Mixin = {
  readonly alerts: readonly MixinAlert[];
  /** The queries of the dashboard for Grafana 7. The newer dashboard needs libraries from outside the module. */
  readonly panelQueries: readonly string[];
  /** Every metric that the alerts and both dashboards name, without the suffix of a histogram's buckets. */
  readonly metricNames: readonly string[];
};

/** The labels that identify a member are configured as in kube-prometheus-stack. */
const PROGRAM = `
  local mixin = (import 'mixin.libsonnet') + { _config+:: { grafana7x: true, etcd_instance_labels: 'instance, pod' } };
  {
    alerts: [{ alert: rule.alert, expr: rule.expr } for group in mixin.prometheusAlerts.groups for rule in group.rules],
    panelQueries: [
      target.expr
      for dashboard in std.objectValues(mixin.grafanaDashboards)
      for row in dashboard.rows
      for panel in row.panels
      for target in panel.targets
    ],
  }`;

export async function etcdMixin(): Promise<Mixin> {
  const { Dir, Sum } = (await go('mod', 'download', '-json', MODULE)) as { Dir: string; Sum: string };
  assert.equal(Sum, MODULE_SUM, `the checksum of ${MODULE}`);
  const directory = path.join(Dir, 'contrib', 'mixin');
  const evaluated = (await go('tool', 'jsonnet', '-J', directory, '-e', PROGRAM)) as Omit<Mixin, 'metricNames'>;
  const sources = globSync(`${directory}/{alerts,dashboards}/*.libsonnet`).map((file) => readFileSync(file, 'utf8'));
  // The mixin adds a selector to every metric.
  const names = sources.join('\n').matchAll(/\b([a-z]+_\w+?)(?:_bucket)?\{/g);
  return { ...evaluated, metricNames: [...new Set([...names].map(([, name]) => name!))] };
}

async function go(...args: readonly string[]): Promise<unknown> {
  const { stdout } = await promisify(execFile)('go', args, { cwd: path.join(import.meta.dirname, 'jsonnet') });
  return JSON.parse(stdout);
}
