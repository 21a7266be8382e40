import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { memberAlerts } from '../../monitoring/alerts/member-alerts.ts';
import { exampleFiles } from './contents.ts';

test("the package's Prometheus configuration finds the rule file of every member alert", () => {
  const files = exampleFiles();
  const config = files.find((file) => file.path.endsWith('/prometheus.yaml'))!;
  assert.ok(typeof config.content === 'object' && 'copyOf' in config.content);
  const patterns: string[] = parse(readFileSync(config.content.copyOf, 'utf8')).rule_files;
  // Prometheus silently loads no rules if a pattern matches nothing.
  const rules = files.filter((file) =>
    patterns.some((pattern) => path.matchesGlob(file.path, path.join(path.dirname(config.path), pattern))),
  );
  assert.equal(rules.length, memberAlerts.length);
});
