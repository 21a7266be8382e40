/** Uses promtool to test that every alert fires on its firing case and not on its quiet case. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, describe, test } from 'node:test';
import { stringify } from 'yaml';
import { memberAlerts } from '../../monitoring/alerts/member-alerts.ts';
import { operatorAlerts } from '../../monitoring/alerts/operator-alerts.ts';
import { type Alert, ruleGroup } from '../../monitoring/alerts/types.ts';
import type { AlertCase } from './alert-case.ts';
import { timelines } from './alert-timelines.ts';
import { memberAlertCases } from './member-alert-cases.ts';
import { operatorAlertCases } from './operator-alert-cases.ts';

const alerts: readonly Alert[] = [...memberAlerts, ...operatorAlerts];
const cases: readonly AlertCase[] = [...memberAlertCases, ...operatorAlertCases];
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-alerts-'));
after(() => rmSync(directory, { recursive: true }));

test('every alert has one case', () => {
  assert.deepEqual(cases.map(({ alert }) => alert).sort(), alerts.map(({ name }) => name).sort());
});

describe('fires only on its firing case', () => {
  for (const example of cases) {
    test(example.alert, () => {
      const alert = alerts.find(({ name }) => name === example.alert)!;
      const rules = path.join(directory, `${alert.name}.yaml`);
      writeFileSync(rules, stringify({ groups: [ruleGroup(alert)] }));
      assert.equal(promtool('test', writeTests(rules, alert, example)), '');
    });
  }
});

describe('exactly these alerts fire, at these minutes', () => {
  const rules = path.join(directory, 'members.yaml');
  writeFileSync(rules, stringify({ groups: memberAlerts.map((alert) => ruleGroup(alert)) }));
  for (const { incident, series, firingByMinute } of timelines) {
    test(incident, () => {
      const checks = Object.entries(firingByMinute).map(([minute, names]) => ({
        expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: `${minute}m`,
        exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      }));
      const inputs = Object.entries(series).map(([name, values]) => ({ series: name, values }));
      const tests = [{ interval: '1m', input_series: inputs, promql_expr_test: checks }];
      const file = path.join(directory, 'timeline.test.yaml');
      writeFileSync(file, stringify({ rule_files: [rules], evaluation_interval: '1m', tests }));
      assert.equal(promtool('test', file), '');
    });
  }
});

test('every series of a scoped alert is scoped', () => {
  const scope = 'namespace="shop",quorate_dev_cluster="db"';
  for (const alert of memberAlerts) {
    const metrics = alert.expr(scope).match(/\b(?:(?:quorate|process|nodejs)_\w+|up)\{[^}]*\}/g) ?? [];
    const all = alert.expr('').match(/\b(?:(?:quorate|process|nodejs)_(?!dev_cluster)\w+|up\{)/g) ?? [];
    assert.equal(metrics.length, all.length, alert.name);
    for (const metric of metrics) assert.ok(metric.includes(`{${scope}`), `${alert.name}: ${metric}`);
  }
});

test('every alert refers only to labels that it has', () => {
  for (const { name, summary, description } of alerts) {
    const { labels } = cases.find(({ alert }) => alert === name)!;
    for (const [, label] of `${summary}${description}`.matchAll(/\$labels\.(\w+)/g)) {
      assert.ok(label! in labels, `${name} names ${label}`);
    }
  }
});

function writeTests(rules: string, alert: Alert, example: AlertCase): string {
  const expected = { ...example.labels, alertname: alert.name, alertstate: 'firing', severity: alert.severity };
  const matchers = Object.entries(expected).map(([name, value]) => `${name}="${value}"`);
  const run = (series: Readonly<Record<string, string>>, isFiring: boolean): object => ({
    interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
    promql_expr_test: [
      {
        expr: `ALERTS{alertname="${alert.name}",alertstate="firing"}`,
        eval_time: `${example.atMinutes}m`,
        exp_samples: isFiring ? [{ labels: `ALERTS{${matchers.join(',')}}`, value: 1 }] : [],
      },
    ],
  });
  const file = path.join(directory, `${alert.name}.test.yaml`);
  writeFileSync(
    file,
    stringify({
      rule_files: [rules],
      evaluation_interval: '1m',
      tests: [run(example.firing, true), run(example.quiet, false)],
    }),
  );
  return file;
}

/** Runs promtool and returns its errors. */
function promtool(command: 'test', file: string): string {
  const { status, stdout, stderr } = spawnSync('promtool', [command, 'rules', file], { encoding: 'utf8' });
  return status === 0 ? '' : `${stdout}${stderr}`;
}
