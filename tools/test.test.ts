// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { chmodSync, existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { makeTree, runIn, runTestsOf } from './test-runner/testing/run-in-tree.ts';

test('passed tests of all files are totaled in one plain line', () => {
  const { status, last } = runTestsOf({
    'node/a.test.ts': `test('one', () => {}); describe('suite', () => { test('two', () => {}); });`,
    'node/deep/b.test.ts': `test('three', () => {});`,
  });
  assert.equal(last, '3 passed, 0 failed, 0 skipped');
  assert.equal(status, 0);
});

test('the cluster is stopped after the last file that needs it', () => {
  using tree = makeTree({
    'node/tests.json': '{"needs": ["kubernetes"]}',
    'node/a.test.ts': `import fs from 'node:fs'; test('one', () => fs.appendFileSync('order', 'used '));`,
    stop: '#!/bin/sh\nprintf stopped >> order',
  });
  chmodSync(path.join(tree.path, 'stop'), 0o755);
  const env = { QUORATE_E2E_CONTEXT: 'unused', QUORATE_E2E_IMAGE: 'unused' };
  assert.equal(runIn(tree.path, env, ['--stop-cluster', './stop', 'node']).status, 0);
  assert.equal(readFileSync(path.join(tree.path, 'order'), 'utf8'), 'used stopped');
});

test('a failed test is reported once with its file and error, and fails the run', () => {
  const { status, lines, last } = runTestsOf({
    'node/a.test.ts': `
      test('fine', () => {});
      test('outer', async (t) => { await t.test('inner', () => { throw new Error('no'); }); });`,
  });
  const failed = lines.indexOf('FAILED node/a.test.ts: inner');
  assert.equal(lines[failed + 1], '  Error: no');
  assert.match(lines[failed - 1]!, /^\[1\/1\] FAIL node\/a\.test\.ts /);
  assert.equal(lines.lastIndexOf('FAILED node/a.test.ts: inner'), failed);
  assert.equal(last, '1 passed, 1 failed, 0 skipped');
  assert.equal(status, 1);
});

test('a file that fails to load, exits its process or contains no test fails the run', () => {
  const { status, lines, last } = runTestsOf({
    'node/a.test.ts': `test('fine', () => {});`,
    'node/ends.test.ts': `test('one', () => {}); test('two', () => process.kill(process.pid, 'SIGKILL'));`,
    'node/exits.test.ts': `test('one', () => { console.error('last words'); process.exit(3); });`,
    'node/empty.test.ts': '',
    'node/throws.test.ts': `throw new Error('no');`,
  });
  assert.ok(lines.includes('FAILED node/empty.test.ts: contains no tests'));
  const after = (line: string): string[] => lines.slice(lines.indexOf(`FAILED node/${line}; last output:`) + 1);
  assert.equal(after('ends.test.ts: process was killed by SIGKILL')[0], '  (none)');
  assert.equal(after('exits.test.ts: process exited with code 3')[0], '  last words');
  assert.ok(after('throws.test.ts: process exited with code 1').includes('  Error: no'));
  assert.equal(last, '1 passed, 4 failed, 0 skipped');
  assert.equal(status, 1);
});

const SHARED = { 'node/tests.json': '{ "sharesProcess": true }' };

test('files that share a process run one after another, each with its own hooks', () => {
  const content = (name: string) => `
    import { appendFileSync } from 'node:fs';
    import { setImmediate } from 'node:timers/promises';
    const note = (step) => setImmediate().then(() => appendFileSync('steps', '${name}:' + step + ' '));
    await note('load');
    test.beforeEach(() => note('before'));
    test.after(() => note('after'));
    test('one', () => note('test'));`;
  using tree = makeTree({ ...SHARED, 'node/x/a.test.ts': content('a'), 'node/x/deep/b.test.ts': content('b') });
  const { lines, last } = runIn(tree.path, {}, ['node']);
  assert.match(lines[0]!, /^\[1\/1\] ok +node\/x /);
  assert.equal(last, '2 passed, 0 failed, 0 skipped');
  assert.equal(
    readFileSync(path.join(tree.path, 'steps'), 'utf8'),
    'a:load a:before a:test a:after b:load b:before b:test b:after ',
  );
});

test('in a shared process, a broken file fails the run, and the next files still run', () => {
  const { status, lines, last } = runTestsOf({
    ...SHARED,
    'node/x/a-empty.test.ts': '',
    'node/x/b-fails.test.ts': `test('fails', () => { throw new Error('no'); });`,
    'node/x/c-hook.test.ts': `test.after(() => { throw new Error('in the hook'); }); test('fine', () => {});`,
    'node/x/d-throws.test.ts': `throw new Error('while loading');`,
    'node/x/e.test.ts': `test('fine', () => {});`,
  });
  assert.deepEqual(
    lines.filter((line) => line.startsWith('FAILED')),
    [
      'FAILED node/x/a-empty.test.ts: contains no tests',
      'FAILED node/x/b-fails.test.ts: fails',
      'FAILED node/x/c-hook.test.ts: failed outside its tests',
      'FAILED node/x/d-throws.test.ts: failed outside its tests',
    ],
  );
  assert.ok(lines.includes('  Error: in the hook') && lines.includes('  Error: while loading'));
  assert.match(lines.at(-3)!, /npm test -- node\/x$/);
  assert.equal(last, '2 passed, 4 failed, 0 skipped');
  assert.equal(status, 1);
});

for (const [fault, code] of [
  ['exits with code 0', 'process.exit(0)'],
  ['throws after it has ended', `void setTimeout(() => { throw new Error('late'); }, 50)`],
]) {
  test(`a test that ${fault} in a shared process fails the run`, () => {
    const { status, lines } = runTestsOf({
      ...SHARED,
      'node/x/a.test.ts': `test('one', () => ${code});`,
      'node/x/b.test.ts': `test('two', () => {});`,
    });
    assert.ok(lines.some((line) => line.startsWith('FAILED ')));
    assert.equal(status, 1);
  });
}

test('a passing run prints one line for each file, and the total', () => {
  const content = `test('one', () => console.log('noise')); test('two', () => {});`;
  const { lines } = runTestsOf({ 'node/a.test.ts': content, 'node/b.test.ts': content });
  assert.deepEqual(
    lines.map((line) => line.replace(/ +node\/[ab]\.test\.ts \(.* s\)$/, '')),
    ['[1/2] ok', '[2/2] ok', '4 passed, 0 failed, 0 skipped'],
  );
});

test('a run says how many files it leaves out, except with --list', () => {
  const files = {
    'node/a.test.ts': `test('one', () => {});`,
    'node/b.test.ts': '// @test {"suite": "integration"}',
    'node/c.test.ts': '// @test {"suite": "integration", "releaseOnly": true}',
  };
  assert.deepEqual(runTestsOf(files, {}, []).lines.slice(1), [
    'Test files left out of this run: 2, of which 1 are releaseOnly.',
    '1 passed, 0 failed, 0 skipped',
  ]);
  assert.deepEqual(runTestsOf(files, {}, ['--list']).lines, ['node/a.test.ts']);
});

test('the command that repeats a failure has the seed, and the test file rather than a module that it imports', () => {
  const { lines } = runTestsOf(
    {
      'node/a.test.ts': `import './contract.ts';`,
      'node/contract.ts': `test('fails', () => { throw new Error('no'); });`,
    },
    { QUORATE_SEED: 'a b', QUORATE_TOKEN: 'secret' },
  );
  assert.match(lines.at(-3)!, /^ {2}To repeat: .*QUORATE_SEED='a b' .*npm test -- node\/a\.test\.ts$/);
  assert.doesNotMatch(lines.join(), /secret/);
});

test('only files outside the core suite start a bundle, which is built for the run and then removed', () => {
  const content = `
    import { execFileSync } from 'node:child_process';
    import { writeFileSync } from 'node:fs';
    import { CLI } from '${import.meta.resolve('./test-runner/programs-under-test.ts')}';
    writeFileSync(import.meta.filename + '.program', CLI);
    test('starts', () => void execFileSync(process.execPath, [CLI, '--version']));`;
  using tree = makeTree({
    'test/core.test.ts': content,
    'test/slow/tests.json': '{ "suite": "integration" }',
    'test/slow/a.test.ts': content,
  });
  const { last } = runIn(tree.path, { TEST_BUNDLE_DIRECTORY: '/stale' }, ['test']);
  assert.equal(last, '2 passed, 0 failed, 0 skipped');
  const readProgram = (file: string) => readFileSync(path.join(tree.path, `test/${file}.test.ts.program`), 'utf8');
  assert.match(readProgram('core'), /cli\/main\.ts$/);
  assert.match(readProgram('slow/a'), /cli\/main\.js$/);
  assert.ok(!existsSync(readProgram('slow/a')));
});

test('with --verbose, each file is listed with its duration, and its output is not interleaved', () => {
  const { lines } = runTestsOf(
    {
      'node/a.test.ts': `test('one', () => {}); test('two', () => {});`,
      'node/b.test.ts': `test('three', () => {});`,
    },
    {},
    ['node', '--verbose'],
  );
  const timed = lines.slice(lines.indexOf('Slowest files:') + 1, -1);
  const files = new Set(timed.map((line) => /^ {2}(\S+): \d+\.\d s/.exec(line)?.[1]));
  assert.deepEqual(files, new Set(['node/a.test.ts', 'node/b.test.ts']));
  const one = lines.findIndex((line) => line.includes(' one '));
  assert.match(lines[one - 1]!, /^node\/a\.test\.ts: /);
  assert.match(lines[one + 1]!, / two /);
});

test('a skip is listed with its reason, and fails the run on Linux', () => {
  const { status, lines, last } = runTestsOf({
    'node/a.test.ts': `test('fine', () => {}); test('left out', { skip: 'needs a browser' }, () => {});`,
  });
  assert.ok(lines.includes('SKIPPED node/a.test.ts: left out (needs a browser)'));
  assert.equal(last, '1 passed, 0 failed, 1 skipped');
  assert.equal(status, process.platform === 'linux' ? 1 : 0);
});

test('a missing prerequisite fails the run before any test, with its install command', () => {
  const files = {
    'test/tests.json': '{ "suite": "integration" }',
    'test/ui/tests.json': '{ "needs": ["chromium"] }',
    'test/cli/a.test.ts': `test('one', () => {});`,
    'test/ui/b.test.ts': `test('two', () => {});`,
  };
  const { status, lines } = runTestsOf(files, { QUORATE_CHROMIUM: '/missing/chromium' }, ['--suite', 'integration']);
  assert.match(
    lines.join('\n'),
    /^Missing: Chromium.*\n {2}Needed by test\/ui\/b\.test\.ts\n {2}Install: .*apt-get install .* chromium\nNo test was run.*$/,
  );
  assert.equal(status, 1);
});

test('--no-e2e excludes only the Kubernetes tests', () => {
  const files = {
    'test/cli/a.test.ts': `test('one', () => {});`,
    'test/e2e/tests.json': '{ "suite": "e2e" }',
    'test/e2e/b.test.ts': `test('two', () => {});`,
    'test/e2e/drain.test.ts': `test('three', () => {});`,
  };
  assert.equal(runTestsOf(files, {}, ['test', '--no-e2e']).last, '1 passed, 0 failed, 0 skipped');
});

test('a file is compiled in advance, runs once, and loads no system CAs', () => {
  const content = `
    import assert from 'node:assert';
    import { mkdirSync } from 'node:fs';
    mkdirSync(import.meta.filename + '.ran');
    test('startup', () => {
      assert.doesNotMatch(process.moduleLoadList.join(), /amaro/, 'the type stripper was loaded');
      assert.equal(process.env.NODE_USE_SYSTEM_CA, '0');
    });`;
  const { lines, last } = runTestsOf(
    { 'node/a.test.ts': content, 'node/b.test.ts': content },
    { NODE_USE_SYSTEM_CA: '1' },
  );
  assert.equal(last, '2 passed, 0 failed, 0 skipped', lines.join('\n'));
});

test("a file's declaration overrides its directory's, and a mistyped one is named", () => {
  const files = {
    'a/tests.json': '{ "suite": "compat" }',
    'a/b/c.test.ts': '',
    'a/b/d.test.ts': '// @test {"suite": "core"}\r\n',
  };
  assert.deepEqual(runTestsOf(files, {}, ['--list']).lines, ['a/b/d.test.ts']);
  const { status, last } = runTestsOf({ 'node/a.test.ts': '// @test {"need": []}' });
  assert.match(last, /invalid test declaration in node\/a\.test\.ts.*"need"/);
  assert.equal(status, 1);
});

test('--record replaces only the durations of passed files, and drops deleted files', () => {
  const old = { seconds: 600, cpuSeconds: 600 };
  const [passed, failed, deleted] = ['node/a.test.ts', 'node/b.test.ts', 'node/c.test.ts'] as const;
  using tree = makeTree({
    [passed]: `test('passes', () => {});`,
    [failed]: `throw new Error('no');`,
    'test/durations.json': JSON.stringify({ [passed]: old, [failed]: old, [deleted]: old }),
  });
  runIn(tree.path, {}, ['node', '--record']);
  const durations = JSON.parse(readFileSync(path.join(tree.path, 'test/durations.json'), 'utf8'));
  assert.deepEqual(
    Object.keys(durations).filter((file) => durations[file].seconds === old.seconds),
    [failed],
  );
});

test('a run that finds no tests fails', () => {
  const { status, last } = runTestsOf({ 'cli/a.test.ts': `test('elsewhere', () => {});` });
  assert.equal(last, 'no tests found under node');
  assert.equal(status, 1);
});

test('a file that exits with code 0 before its last test fails the run', () => {
  const { status, lines } = runTestsOf({
    'node/a.test.ts': `
      test('one', () => {});
      test('two', () => new Promise(() => setTimeout(() => process.exit(0), 100)));
      test('three', () => {});`,
  });
  assert.ok(lines.some((line) => line.startsWith('FAILED node/a.test.ts')));
  assert.equal(status, 1);
});

/** Makes each timer of about two minutes fire as soon as a test reports that it hangs. */
const FAST_FORWARD = `
  const fs = require('node:fs');
  const { setTimeout } = globalThis;
  const { now } = Date;
  const whenHanging = (fire) => setInterval(() => {
    if (!fs.existsSync('hanging')) return;
    fs.rmSync('hanging');
    Date.now = () => now() + 120_000;
    fire();
    Date.now = now;
  }, 10);
  globalThis.setTimeout = (fire, ms, ...rest) =>
    ms > 60_000 && ms <= 120_000 ? whenHanging(fire) : setTimeout(fire, ms, ...rest);`;

test('a core test, hook or import that hangs fails by name within two minutes, and the run goes on', () => {
  const prelude = `
    import fs from 'node:fs';
    process.on('SIGTERM', () => {});
    const report = () => fs.writeFileSync('hanging', '');
    const wait = () => new Promise(() => { report(); setInterval(() => {}, 1_000); });`;
  const { status, lines } = runTestsOf(
    {
      ...SHARED,
      'fast-forward.cjs': FAST_FORWARD,
      'node/x/a.test.ts': `${prelude} test('waits', (t) => { t.mock.timers.enable({ apis: ['setTimeout'] }); return wait(); });`,
      'node/x/b.test.ts': `${prelude} test('cleans up', (t) => t.after(wait));`,
      'node/x/c.test.ts': `${prelude} describe('suite', () => { test('loops', () => { report(); for (;;); }); });`,
      'node/x/d.test.ts': `${prelude} await wait();`,
      'node/x/e.test.ts': `test('still runs', () => { throw new Error('no'); });`,
    },
    { NODE_OPTIONS: '--require=./fast-forward.cjs' },
  );
  assert.deepEqual(
    lines.filter((line) => line.startsWith('FAILED')),
    [
      'FAILED node/x/a.test.ts: waits',
      'FAILED node/x/b.test.ts: cleans up',
      'FAILED node/x/c.test.ts: loops',
      'FAILED node/x/d.test.ts: the process hung or did not exit, and was stopped',
      'FAILED node/x/e.test.ts: still runs',
    ],
  );
  assert.equal(status, 1);
});

test('a shared process that stays alive after its tests fails once, and no file runs again', () => {
  const { lines, last } = runTestsOf(
    {
      ...SHARED,
      'fast-forward.cjs': FAST_FORWARD,
      'node/x/a.test.ts': `test('leaks', () => void setInterval(() => {}, 1_000));`,
      'node/x/b.test.ts': `
        import { tracingChannel } from 'node:diagnostics_channel';
        import fs from 'node:fs';
        test('last', () => tracingChannel('node.test').start.subscribe(() => fs.writeFileSync('hanging', '')));`,
    },
    { NODE_OPTIONS: '--require=./fast-forward.cjs' },
  );
  assert.ok(lines.includes('FAILED node/x: the process hung or did not exit, and was stopped'));
  assert.match(last, / 1 failed/);
});
