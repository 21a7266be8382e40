/** GitHub runs some workflows only at night or for a release, so a stale name in one would go unnoticed. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';

const root = path.join(import.meta.dirname, '..');
const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
const find = (pattern: string): string[] => globSync(pattern, { cwd: root });

type Step = { readonly run?: string; readonly uses?: string; readonly with?: Record<string, unknown> };
type Job = Step & { readonly steps?: Step[]; readonly strategy?: { readonly matrix: Record<string, string[]> } };

/** The job's commands, inputs and local actions, for each value of its matrix. */
function expandJob(job: Job): string[] {
  let texts = [job, ...(job.steps ?? [])].flatMap((step) => [
    step.run ?? '',
    step.uses?.startsWith('./') ? step.uses : '',
    ...Object.values(step.with ?? {}).map(String),
  ]);
  for (const [name, values] of Object.entries(job.strategy?.matrix ?? {})) {
    texts = texts.flatMap((text) => values.map((value) => text.replaceAll(`\${{ matrix.${name} }}`, value)));
  }
  return texts;
}

const texts = find('.github/{workflows,actions/*}/*.yml').flatMap((file) => {
  const { jobs, runs } = parse(read(file));
  return Object.values<Job>(jobs ?? { runs }).flatMap(expandJob);
});

function findPaths(text: string): string[] {
  return text.split(/[\s()"']+/).filter((word) => /^[\w.-]+\/[\w.*/-]+$/.test(word));
}

test('every npm script in a workflow exists', () => {
  const { scripts } = JSON.parse(read('package.json'));
  const names = texts.flatMap((text) => text.match(/(?<=npm run )\S+/g) ?? []);
  assert.ok(names.includes('test:packaging'));
  for (const name of names) assert.ok(name in scripts, name);
});

test('every path in a workflow exists', () => {
  const patterns = texts.flatMap(findPaths);
  assert.ok(patterns.includes('.ci/kind/up'));
  for (const pattern of patterns) assert.notDeepEqual(find(pattern), [], pattern);
});

test('no workflow asks to mutate test code, which the command refuses', () => {
  const files = texts
    .filter((text) => text.includes('npm run mutate'))
    .flatMap(findPaths)
    .flatMap(find);
  assert.ok(files.includes('node/raft'));
  for (const file of files) assert.doesNotMatch(file, /\.(test|d)\.ts$|\/testing\b/);
});
