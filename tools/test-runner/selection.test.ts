import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SUITES } from './declarations.ts';
import { select } from './selection.ts';
import { classify } from './suites.ts';

const unit = 'node/raft/log.test.ts';
const simulation = 'test/simulation/smoke.test.ts';
const injectedBugs = 'test/simulation/bugs/bugs.test.ts';
const endToEnd = 'test/e2e/drain.test.ts';
const all = [
  classify(unit, {}, { seconds: 9, cpuSeconds: 0.3 }),
  classify(simulation, {}, { seconds: 8, cpuSeconds: 0.3 }),
  classify(injectedBugs, { suite: 'integration' }, { seconds: 7, cpuSeconds: 14 }),
  classify(endToEnd, { suite: 'e2e' }, undefined),
];

function selected(...args: readonly string[]) {
  return select(args, all).files.map(({ path }) => path);
}

test('without arguments, the core suite runs', () => {
  assert.deepEqual(selected(), [unit, simulation]);
  assert.deepEqual(selected('--no-e2e'), [unit, simulation]);
});

test('npm test, CI and the three release commands together run every file once', () => {
  const files = SUITES.flatMap((suite) => [
    classify(suite, { suite }, { seconds: 9000, cpuSeconds: 9000 }),
    ...(suite === 'core' ? [] : [classify(`${suite} release`, { suite, releaseOnly: true }, undefined)]),
  ]);
  const list = (...args: string[]) => select(args, files).files.map(({ path }) => path);
  assert.deepEqual(list(), ['core']);
  assert.deepEqual(list('--suite', 'ci'), SUITES.filter((suite) => suite !== 'core').sort());
  assert.deepEqual(list('--release', 'e2e'), ['e2e release']);
  assert.deepEqual(list('--release', 'compat'), ['compat release']);
  assert.deepEqual(
    list('--release', 'rest'),
    SUITES.filter((suite) => !['core', 'e2e', 'compat'].includes(suite))
      .map((suite) => `${suite} release`)
      .sort(),
  );
});

test('a named suite runs its own files, and all runs everything', () => {
  assert.deepEqual(selected('--suite', 'integration'), [injectedBugs]);
  assert.deepEqual(selected('--suite', 'all'), [unit, simulation, injectedBugs, endToEnd]);
  assert.deepEqual(selected('--suite', 'all', '--no-e2e'), [unit, simulation, injectedBugs]);
});

for (const suite of ['docker', 'machines'] as const) {
  test(`--no-${suite} leaves out only that suite`, () => {
    const file = classify(`test/${suite}/manual.test.ts`, { suite }, undefined);
    assert.deepEqual(
      select(['--suite', 'all', `--no-${suite}`], [...all, file]).files,
      select(['--suite', 'all'], all).files,
    );
  });
}

test('paths select files from any suite, each once', () => {
  assert.deepEqual(selected('./test/simulation/', simulation), [simulation, injectedBugs]);
});

test('shards divide the files by duration', () => {
  assert.deepEqual(selected('--suite', 'all', '--shard', '1/2'), [unit, injectedBugs]);
  assert.deepEqual(selected('--suite', 'all', '--shard', '2/2'), [simulation, endToEnd]);
  for (const shard of ['0/2', '3/2', '2', '1/0']) assert.throws(() => selected('--shard', shard), /invalid --shard/);
  assert.throws(() => selected('--shard', '3/3'), /select no test file/);
});

test('a mistyped suite, option or path is an error even if other paths match', () => {
  assert.throws(() => selected('--suite', 'unit'), /unknown suite 'unit'/);
  assert.throws(() => selected('--release', 'docker'), /unknown --release 'docker'/);
  assert.throws(() => selected('--release', 'e2e', 'node'), /selects its own files/);
  assert.throws(() => selected('--fast'), /Unknown option '--fast'/);
  assert.throws(() => selected('node', 'node/raf'), /no tests found under node\/raf$/);
});
