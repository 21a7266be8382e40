// @test {"needs": ["prometheus"]}

/** Tests examples/monitoring/compose.yaml without Docker. Members and Prometheus run as processes; Grafana does not run. */
import assert from 'node:assert/strict';
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { memberAlerts } from '../../monitoring/alerts/member-alerts.ts';
import { start } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { panelQueries } from '../monitoring/panel-queries.ts';
import { Prometheus } from '../monitoring/prometheus.ts';
import { root } from './console-lines.ts';
import { Loopback, shellIn } from './loopback.ts';

const EXAMPLE = path.join(root, 'examples/monitoring');
const read = (...parts: string[]) => parse(readFileSync(path.join(...parts), 'utf8'), { merge: true });
const compose = read(EXAMPLE, 'compose.yaml');

/** Copies the volumes of a service into a directory that stands for its container's file system. */
function mount(service: string, directory: string): void {
  for (const volume of compose.services[service].volumes) {
    const [source, target] = volume.split(':');
    cpSync(path.join(EXAMPLE, source), path.join(directory, target), { recursive: true });
  }
}

test('Prometheus loads the alerts and scrapes all members', async () => {
  await using directory = await temporaryDirectory();
  await using running = new AsyncDisposableStack();
  const loopback = await Loopback.reserve();
  const { services } = read(EXAMPLE, compose.include[0]);
  for (const n of [1, 2, 3]) {
    const { hostname, environment } = services[`m${n}`];
    const env: Record<string, string> = { QUORATE_NAME: hostname, QUORATE_DATA_DIR: `${directory.path}/${hostname}` };
    for (const [name, value] of Object.entries<string>(environment)) env[name] = loopback.exchange(value, n);
    running.use(start(['node'], { env }));
  }
  mount('prometheus', directory.path);
  const config = path.join(directory.path, 'etc/prometheus/prometheus.yml');
  writeFileSync(config, loopback.exchange(readFileSync(config, 'utf8')));
  const checked = await shellIn(directory.path).run(`promtool check config ${config}`);
  assert.ok(checked.includes(`${memberAlerts.length} rule files found`), checked);

  const prometheus = running.adopt(await Prometheus.startWith(config), (started) => started.stop());
  const { expr } = panelQueries('members', '1m').find(({ panel }) => panel === 'Voters up')!;
  const { metric } = await until('three voters', async () =>
    (await prometheus.query(expr)).find(({ metric }) => metric['running'] === '3'),
  );
  assert.deepEqual(metric, {
    namespace: 'compose',
    quorate_dev_cluster: 'demo',
    running: '3',
    total: '3',
    text: '3 of 3',
  });
});

test("Grafana's provisioning files refer to the Prometheus service and the mounted dashboard", async () => {
  await using directory = await temporaryDirectory();
  mount('grafana', directory.path);
  const first = (pattern: string) => read(globSync(path.join(directory.path, pattern))[0]!);
  const { hostname, port } = new URL(first('etc/grafana/provisioning/datasources/*.yaml').datasources[0].url);
  assert.equal(compose.services[hostname].ports[0].split(':').at(-1), port);
  const { options } = first('etc/grafana/provisioning/dashboards/*.yaml').providers[0];
  assert.equal(first(`${options.path}/*.json`).uid, 'quorate-members');
});
