// @test {"needs": ["curl", "prometheus"]}

/** Runs the commands of docs/guides/monitoring.md against one member, and queries the resulting Prometheus. */
import assert from 'node:assert/strict';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { memberAlerts } from '../../monitoring/alerts/member-alerts.ts';
import { run, start } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { Prometheus } from '../monitoring/prometheus.ts';
import { assertPrints, linesOf, root } from './console-lines.ts';
import { Loopback, shellIn } from './loopback.ts';

test('Prometheus accepts the example configuration, labels the members and loads their alerts', async () => {
  await using directory = await temporaryDirectory();
  const loopback = await Loopback.reserve();
  const address = (port: number): string => loopback.exchange(`10.0.0.1:${port}`);
  for (const name of ['examples', 'charts']) symlinkSync(path.join(root, name), path.join(directory.path, name));
  await using _member = start([
    'node',
    '--name=m1',
    `--data-dir=${directory.path}/data`,
    `--listen-client=${address(2379)}`,
    `--listen-peer=${address(2380)}`,
    `--listen-health=${address(2381)}`,
    '--bootstrap-expect=1',
  ]);
  const formed = await run(['put', 'a', '1', '--timeout=60s', `--endpoints=http://${address(2379)}`]);
  assert.equal(formed.code, 0, formed.stderr);

  const shell = shellIn(directory.path);
  const config = path.join(directory.path, 'prometheus.yaml');
  const lines = linesOf('docs/guides/monitoring.md', 'Set up Prometheus and Grafana');
  assert.equal(lines.at(-1)!.text, 'prometheus --config.file=prometheus.yaml');
  for (const line of lines.slice(0, -1)) {
    const output = await shell.run(loopback.exchange(line.text));
    assertPrints(line, output);
    if (line.text.startsWith('promtool')) assert.ok(output.includes(`${memberAlerts.length} rule files found`), output);
    if (line.text.startsWith('cp ')) writeFileSync(config, loopback.exchange(readFileSync(config, 'utf8')));
  }
  const prometheus = await Prometheus.startWith(config);
  try {
    const query = 'quorate_ready{namespace="production", quorate_dev_cluster="orders", pod="m1"}';
    await until('a first scrape', async () => ((await prometheus.query(query)).length > 0 ? true : null));
  } finally {
    await prometheus.stop();
  }
});
