/** Uses promtool to test the graphs on histories that are too long to scrape. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { type DashboardName, expandQuery, listPanels } from './dashboard-file.ts';

const MEMBER = 'namespace="shop",quorate_dev_cluster="db",pod="m1"';

/** Asserts that a graph of two hours, with a point every `step`, has one line. The history has one value per minute. */
function assertOneLine(dashboard: DashboardName, title: string, step: string, history: Record<string, string>): void {
  const { expr } = listPanels(dashboard).find((panel) => panel.title === title)!.targets![0]!;
  const lines = `count(count_over_time((${expandQuery(expr, { __interval: step })})[2h:${step}]))`;
  const inputs = Object.entries({ [`up{${MEMBER}}`]: '1x120', ...history });
  const group = {
    interval: '1m',
    input_series: inputs.map(([series, values]) => ({ series, values })),
    promql_expr_test: [{ expr: lines, eval_time: '2h', exp_samples: [{ labels: '{}', value: 1 }] }],
  };
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-graphs-'));
  const file = path.join(directory.path, 'test.yaml');
  writeFileSync(file, JSON.stringify({ tests: [group] }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}

test('a member keeps its line when its pod gets a new address', () => {
  assertOneLine('members', 'Keys', '1m', {
    [`quorate_keys{${MEMBER},instance="old"}`]: '7x60',
    [`quorate_keys{${MEMBER},instance="new"}`]: '_x61 7x59',
  });
});

for (const step of ['15s', '30m']) {
  test(`a single event is visible with a point every ${step}`, () => {
    const event = '0x40 1x79';
    assertOneLine('members', 'Leader changes', step, { [`quorate_leader_changes_total{${MEMBER}}`]: event });
    assertOneLine('operator', 'Member changes in all clusters', step, {
      'quorate_operator_acts_total{kind="Promote",outcome="Done"}': event,
    });
  });
}
