/** Checks the runbooks' commands offline. test/cli/in-pod.test.ts runs the diagnostic ones against a member. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { resolveWords } from '../../cli/command-line.ts';
import { quorateProgram } from '../../cli/program.ts';
import { pluginProgram } from '../../kubectl/program.ts';
import { memberAlerts } from '../../monitoring/alerts/member-alerts.ts';
import { operatorAlerts } from '../../monitoring/alerts/operator-alerts.ts';
import { ruleGroup } from '../../monitoring/alerts/types.ts';
import { raftClusterSpec } from '../../operator/api/spec.ts';
import { root } from '../docs/console-lines.ts';

const alerts = [...memberAlerts, ...operatorAlerts];
const runbooks = globSync('docs/runbooks/*.md', { cwd: root });

function readPage(page: string): string {
  return readFileSync(path.join(root, page), 'utf8');
}

/** Returns the distinct values of the pattern's first group in all runbooks. */
function findAll(pattern: RegExp): readonly string[] {
  const found = runbooks.flatMap((page) => [...readPage(page).matchAll(pattern)].map((match) => match[1]!));
  assert.ok(found.length > 0, `no runbook matches ${pattern}`);
  return [...new Set(found)];
}

test("every alert's link leads to its section, and every section has an alert", () => {
  const sections = runbooks.flatMap((page) =>
    [...readPage(page).matchAll(/^## (Quorate\w+)$/gm)].map(([, name]) => `${page}#${name!.toLowerCase()}`),
  );
  const links = alerts.map((alert) => ruleGroup(alert).rules[0]!.annotations['runbook']!);
  assert.deepEqual(sections.toSorted(), links.toSorted());
});

test('the index lists every alert beside its page', () => {
  const index = readPage('docs/runbooks/README.md');
  for (const { name, runbook } of alerts) assert.match(index, new RegExp(`\\(${runbook}\\.md\\).* ${name}\\b`));
});

test('the CLI and the plugin have every command and flag', async () => {
  const programs = [
    { program: await quorateProgram(() => true), lines: findAll(/(?:\$ |-- |`)quorate ([^`\n]+)/g) },
    { program: pluginProgram(), lines: findAll(/kubectl quorate ([^`\n]+)/g) },
  ];
  for (const { program, lines } of programs) {
    for (const line of lines) {
      const { command, rest } = resolveWords(program, line.split(' '));
      assert.equal(command.commands.length, 0, `${line} names no command`);
      const flags = [...program.options, ...command.options].flatMap(({ short, long }) => [short, long]);
      assert.deepEqual(
        rest.filter((word) => word.startsWith('-') && !flags.includes(word)),
        [],
        line,
      );
    }
  }
});

test('every patch of a RaftCluster fits its schema', () => {
  for (const patch of findAll(/patch raft\b.* -p '(.+)'/g)) {
    // In a merge patch, null removes a field.
    const { spec } = JSON.parse(patch, (_, value) => value ?? undefined);
    assert.partialDeepStrictEqual(raftClusterSpec.parse(spec), spec, patch);
  }
});

test('every log event, metric and condition is in its reference', () => {
  const references = {
    'log-events.md': findAll(/grep -E '(.+)'/g).flatMap((pattern) => pattern.split('|')),
    'metrics.md': findAll(/\b(quorate_(?!dev_)\w+?)(?:_bucket)?\b/g).map((name) => `\`${name}\``),
    'conditions.md': findAll(/@\.type=="(\w+)"/g).map((type) => `## ${type}\n`),
  };
  for (const [page, names] of Object.entries(references)) {
    const text = readPage(`docs/reference/${page}`);
    assert.deepEqual(
      names.filter((name) => !text.includes(name)),
      [],
      page,
    );
  }
});
