// @test {"needs": ["git-history"]}

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { makeTree, runIn } from './testing/run-in-tree.ts';

const SLOW = '// @test {"suite": "integration"}\n';
const slowTest = (body = '') => `${SLOW}import fs from 'node:fs'; test('one', async () => { ${body} });`;

/** A Git checkout with its own record of results. `operator/` and `node/` are in different groups. */
function makeCheckout(t: TestContext, files: Record<string, string>) {
  const [cache, tree] = [makeTree({}), makeTree(files)];
  t.after(cache.remove);
  t.after(tree.remove);
  execFileSync('git', ['init', '--quiet'], { cwd: tree.path });
  const run = (args: string[], env = {}, cwd = tree.path) =>
    runIn(cwd, { XDG_CACHE_HOME: cache.path, ...env }, ['--suite', 'all', ...args]);
  return {
    path: tree.path,
    run,
    write: (file: string, content: string) => writeFileSync(path.join(tree.path, file), content),
    pending: (args: string[] = [], env = {}, cwd = tree.path) =>
      run(['--reuse', '--list', ...args], env, cwd)
        .lines.map((file) => file.split('/')[0]!)
        .sort()
        .join(' '),
  };
}

test('a file runs again only if an input of its group has changed, and a core file always runs', (t) => {
  const checkout = makeCheckout(t, {
    'node/a.test.ts': slowTest(),
    'operator/a.test.ts': slowTest(),
    'tools/a.test.ts': slowTest(),
    'core/a.test.ts': `test('one', () => {});`,
    'node/server/source': '',
    'docs/page.md': '',
    'unlisted.txt': '',
  });
  assert.equal(checkout.run(['--reuse']).last, '4 passed, 0 failed, 0 skipped');
  const { status, lines } = checkout.run(['--reuse']);
  assert.match(lines.at(-2)!, /^Test files reused.*: 3, in everything \(1\), modules \(1\), operator \(1\)\.$/);
  assert.deepEqual([status, lines.at(-1)], [0, '1 passed, 0 failed, 0 skipped']);

  for (const [file, pending] of [
    ['docs/page.md', 'core tools'],
    ['node/server/source', 'core node tools'],
    ['unlisted.txt', 'core node operator tools'],
  ] as const) {
    checkout.write(file, 'edited');
    assert.equal(checkout.pending(), pending, file);
    checkout.write(file, '');
  }
  checkout.write('operator/a.test.ts', slowTest('// edited\n'));
  assert.equal(checkout.pending(), 'core operator tools');
});

test('a clone elsewhere reuses results, unless a variable, a mode or another input directory differs', (t) => {
  const checkout = makeCheckout(t, { 'node/a.test.ts': slowTest(), script: '' });
  using other = makeTree({ 'deep/file': '' });
  using clone = makeTree({});
  const args = ['--input', other.path];
  assert.equal(checkout.run(['--isolate', ...args]).status, 0);
  cpSync(checkout.path, clone.path, { recursive: true });
  assert.equal(checkout.run(['--reuse', ...args], {}, clone.path).last, '0 passed, 0 failed, 0 skipped');

  assert.equal(checkout.pending(args, { QUORATE_SEED: 'another' }), 'node');
  assert.equal(checkout.pending(args, { NODE_OPTIONS: '--test-skip-pattern=one' }), 'node');
  chmodSync(path.join(clone.path, 'script'), 0o755);
  assert.equal(checkout.pending(args, {}, clone.path), 'node');
  rmSync(path.join(other.path, 'deep/file'));
  assert.equal(checkout.pending(args), 'node');
});

test('--isolate reuses nothing, and a failure erases the earlier pass', (t) => {
  const checkout = makeCheckout(t, { 'node/a.test.ts': slowTest(`if (process.env.FAULT) throw new Error('no');`) });
  assert.equal(checkout.run(['--isolate']).status, 0);
  assert.equal(checkout.run(['--isolate'], { FAULT: '1' }).status, 1);
  assert.equal(checkout.pending(), 'node');
});

test('a file that imports, reads or runs an irrelevant path fails, and the summary says why', (t) => {
  const checkout = makeCheckout(t, {
    'operator/module.ts': '',
    'docs/page.md': '',
    'node/imports.test.ts': slowTest(`await import('../operator/module.ts');`),
    'node/reads.test.ts': slowTest(`for (const page of fs.globSync('docs/*.md')) fs.readFileSync(page);`),
    'node/spawns.test.ts': slowTest(`(await import('node:child_process')).execSync('cat docs/page.md');`),
  });
  assert.equal(checkout.run([]).last, '3 passed, 0 failed, 0 skipped');
  const { lines, last } = checkout.run(['--reuse']);
  assert.equal(last, '0 passed, 3 failed, 0 skipped');
  assert.ok(lines.includes('FAILED node/reads.test.ts: one'));
  assert.match(lines.at(-4)!, /groups\.ts lists as irrelevant to 'modules'/);
  assert.match(lines.at(-3)!, /npm test -- --isolate node\/\w+\.test\.ts$/);
});

// One run checks both rules, because it builds the program.
test('a bundle with an irrelevant source does not start, and a failed teardown prevents reuse', (t) => {
  const starts = (command: string) => `${SLOW}
    import { execFileSync } from 'node:child_process';
    const program = process.env.TEST_BUNDLE_DIRECTORY + '/cli/main.js';
    test('${command}', () => void execFileSync(process.execPath, [program, '${command}', '--help']));`;
  const checkout = makeCheckout(t, {
    'test/cli/a.test.ts': starts('get'),
    'test/cli/b.test.ts': starts('operator'),
    'test/e2e/a.test.ts': slowTest(),
    'test/e2e/operator.ts': `export function globalSetup() {} export function globalTeardown() { throw 'no'; }`,
  });
  assert.deepEqual(
    checkout.run(['--isolate']).lines.filter((line) => line.startsWith('FAILED')),
    ['FAILED test/cli/b.test.ts: operator', 'FAILED test/e2e/operator.ts: globalTeardown'],
  );
  assert.deepEqual(checkout.run(['--reuse', '--list']).lines, ['test/cli/b.test.ts', 'test/e2e/a.test.ts']);
});

test('a file that passed after an edit during the run is not reused, even if the edit was undone', (t) => {
  const checkout = makeCheckout(t, {
    'data.txt': 'original',
    'tools/a.test.ts': slowTest(`fs.writeFileSync('data.txt', 'edited'); fs.writeFileSync('data.txt', 'original');`),
  });
  assert.equal(checkout.run(['--reuse']).status, 0);
  assert.equal(checkout.pending(), 'tools');
});
