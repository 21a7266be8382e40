// @test {"needs": ["git-history", "curl", "openssl", "etcd", "python", "ipv6", "zsh"], "runsAlone": true, "releaseOnly": true}

/**
 * Runs the last release's own tests of the CLI, the client and the HTTP API against this tree's code. They stand for
 * the programs of users, which nobody edits together with the code.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join, matchesGlob } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { lastRelease } from '../../../tools/release/releases.ts';
import { CLI, SOURCE_CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { exceptionsByVersion } from './exceptions.ts';
import { movedFilesByVersion } from './moved-files.ts';

const ROOT = join(import.meta.dirname, '../../..');
const TESTS = ['{client,node/http-api,cli/import,test/cli}/**/*.test.ts', 'test/docs/{readme,http-api}.test.ts'];
/** The tests also run the release's manual and examples. */
const SUPPORT = ['test', 'docs', 'examples', 'README.md', 'client/README.md'];

const { version, commit } = lastRelease;
const exceptions = exceptionsByVersion[version] ?? [];
const selection = new RegExp(process.env['QUORATE_OVERLAY_TESTS'] ?? '');

const FILE_TIMEOUT_MS = 15 * 60_000;
const options = { concurrency: availableParallelism() + 1, timeout: 4 * FILE_TIMEOUT_MS };

test(`the tests of ${version} pass with this tree's code`, options, async (t) => {
  const released = listFiles('ls-tree', '-r', '--name-only', commit);
  const files = released.filter((file) => TESTS.some((pattern) => matchesGlob(file, pattern)));
  for (const { file } of exceptions) assert.ok(files.includes(file), `an exception names the unknown file ${file}`);
  const selected = files.filter((file) => selection.test(file));
  assert.notEqual(selected.length, 0, `no test file matches ${selection}`);
  await using directory = await temporaryDirectory();
  buildOverlay(directory.path, files);
  await Promise.all(selected.map((file) => t.test(file, () => checkFile(directory.path, file))));
});

function listFiles(command: string, ...args: readonly string[]): string[] {
  return execFileSync('git', [command, '-z', ...args], { cwd: ROOT, encoding: 'utf8' })
    .split('\0')
    .slice(0, -1);
}

function buildOverlay(tree: string, tests: readonly string[]): void {
  for (const file of listFiles('ls-files', '--cached', '--others', '--exclude-standard'))
    if (existsSync(join(ROOT, file))) cpSync(join(ROOT, file), join(tree, file), { verbatimSymlinks: true });
  symlinkSync(join(ROOT, 'node_modules'), join(tree, 'node_modules'));
  const archive = execFileSync('git', ['archive', commit, ...SUPPORT, ...tests], { cwd: ROOT, maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', tree], { input: archive });
  for (const [from, to] of Object.entries(movedFilesByVersion[version] ?? {})) {
    mkdirSync(dirname(join(tree, from)), { recursive: true });
    // Node.js resolves the link, so both paths load the same module.
    symlinkSync(join(tree, to), join(tree, from));
  }
  // The runner's bundle starts several times faster than the sources.
  if (CLI !== SOURCE_CLI) writeFileSync(join(tree, 'cli/main.ts'), `import ${JSON.stringify(CLI)};`);
}

async function checkFile(tree: string, file: string): Promise<void> {
  // Remove this variable, or the child would report to this test's runner instead of printing text.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const child = spawn(process.execPath, ['--test-reporter=tap', file], { cwd: tree, env, timeout: FILE_TIMEOUT_MS });
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  const failed = [...stdout.matchAll(/^ *not ok \d+ - (.*)\n([\s\S]*?)^ *\.\.\.$/gm)]
    .filter(([, , details]) => !details!.includes("failureType: 'subtestsFailed'"))
    .map(([, name]) => name!);
  const expected = exceptions.filter((one) => one.file === file).map((one) => one.test);
  const message = `expected exactly these failures: ${JSON.stringify(expected)}\n${stdout}${stderr}`;
  assert.deepEqual(new Set(failed), new Set(expected), message);
  assert.equal(code, expected.length === 0 ? 0 : 1, message);
  assert.match(stdout, /^# tests [1-9]/m, message);
}
