// @test {"suite": "integration", "releaseOnly": true}

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const SOURCE = `export function isSmall(n: number): boolean {
  return n < 10;
}
export function unused(n: number): number {
  return n + 1;
}
export function countDown(n: number): void {
  while (n > 0) n--;
}
`;

/** Runs the command in a tree with one source file, and a test with this body. */
function mutate(body: string, ...args: string[]): { status: number | null; output: string } {
  using tree = mkdtempDisposableSync(join(tmpdir(), 'quorate-tree-'));
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'quorate-tmp-'));
  mkdirSync(join(tree.path, 'node'));
  writeFileSync(join(tree.path, 'node/small.ts'), SOURCE);
  writeFileSync(
    join(tree.path, 'node/small.test.ts'),
    `import assert from 'node:assert';\nimport test from 'node:test';\nimport * as small from './small.ts';\ntest('', () => { ${body} });`,
  );
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args], {
    cwd: tree.path,
    env: { ...process.env, TMPDIR: temporary.path },
    encoding: 'utf8',
  });
  assert.equal(readFileSync(join(tree.path, 'node/small.ts'), 'utf8'), SOURCE);
  assert.deepEqual(readdirSync(temporary.path), []);
  return { status, output: stdout + stderr };
}

test('survivors are listed with their replay commands, and fail the run', () => {
  const { status, output } = mutate(
    'assert(small.isSmall(1) && !small.isSmall(20))',
    'node/small.ts:2',
    'node/small.ts:5',
  );
  assert.equal(status, 1);
  assert.match(output, /2:10, which 1 test files execute\n {2}- n < 10\n {2}\+ n <= 10\n.* node\/small.ts:2:10\n/);
  assert.match(output, /5:10, which 0 test files execute/);
  assert.match(output, /3 of 5 mutants killed \(60%\)/);
});

test('a mutant that hangs its test is killed, and the summary says how', () => {
  const { status, output } = mutate('small.countDown(3)', 'node/small.ts:8:17');
  assert.equal(status, 0);
  assert.match(output, /timed out node\/small.ts:8:17/);
  assert.match(output, /1 of these only timed out/);
});

test('the seed selects the sample', () => {
  const run = (seed: string) => mutate('', '--count', '3', '--min-percent', '0', '--seed', seed, 'node/');
  const [first, again, other] = ['1', '1', '2'].map((seed) => run(seed).output.match(/SURVIVED.*\n.*\n.*/g));
  assert.equal(first?.length, 3);
  assert.deepEqual(again, first);
  assert.notDeepEqual(other, first);
});

test('a test that fails without a mutant, or a wrong path, stops the run', () => {
  assert.match(mutate('assert.fail()', 'node').output, /node\/small.test.ts fails without a mutant/);
  assert.deepEqual(mutate('', 'node/smal'), {
    status: 2,
    output: 'there is no code to mutate at node/smal: name a source file or a directory\n',
  });
});
