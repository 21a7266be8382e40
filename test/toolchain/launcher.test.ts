/** Runs the executables in a minimal checkout, under a Node.js that claims another platform or version. */
import assert from 'node:assert/strict';
import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { closeSync, cpSync, fstatSync, globSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { transformSync } from 'esbuild';
import { createTestDirectory } from '../harness/temporary-directory.ts';

type Claims = { readonly platform?: string; readonly versions?: { readonly node: string } };

const root = path.join(import.meta.dirname, '../..');
const { engines, scripts } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
const [major, minor] = engines.node.replace('>=', '').split('.').map(Number);
const OLD_NODE = { versions: { node: `${major}.${minor - 1}.9` } } satisfies Claims;
const ENTRY_FILES = globSync('{bin,tools,tools/package}/*.cjs', { cwd: root });
const QUORATE = 'node bin/quorate.cjs';

function createCheckout(t: TestContext, program = 'console.log("started")'): string {
  const checkout = createTestDirectory(t);
  for (const file of ENTRY_FILES) cpSync(path.join(root, file), path.join(checkout, file));
  writeFileSync(path.join(checkout, 'program'), program);
  cpSync(path.join(checkout, 'program'), path.join(checkout, 'cli/main.ts'));
  return checkout;
}

/** Returns the exit code and the output. */
function runAs(claims: Claims, cwd: string, command: string, options: SpawnSyncOptions = {}): string {
  const descriptors = JSON.stringify(Object.getOwnPropertyDescriptors(claims));
  writeFileSync(path.join(cwd, 'claims.cjs'), `Object.defineProperties(process, ${descriptors});`);
  const args = ['--require=./claims.cjs', ...command.split(' ').slice(1)];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, ...options });
  return `${status}: ${String(stdout)}${String(stderr)}`;
}

test('an old Node.js gets one line that names the version to install', (t) => {
  const checkout = createCheckout(t);
  const line = new RegExp(
    `^1: quorate: .* is Node.js ${OLD_NODE.versions.node}. Install Node.js ${major}.${minor} .*\n$`,
  );
  const { postprepare, prestart, pretest, precheck } = scripts;
  for (const command of [QUORATE, 'node bin/kubectl-quorate.cjs', postprepare, prestart, pretest, precheck])
    assert.match(runAs(OLD_NODE, checkout, command), line, command);
});

test('the oldest supported Node.js and later ones are accepted, and earlier ones are refused', (t) => {
  const checkout = createCheckout(t);
  for (const node of [`${major}.${minor}.0`, `${major}.100.0`, `${major + 1}.0.0-nightly1`, '100.0.0'])
    assert.equal(runAs({ versions: { node } }, checkout, QUORATE), '0: started\n', node);
  for (const node of [`${major}.2.0`, `${major - 1}.${minor + 1}.0`])
    assert.match(runAs({ versions: { node } }, checkout, QUORATE), /^1: .*Install Node\.js/, node);
});

test('Node.js 12, which Ubuntu 22.04 has, can parse the files that check the version', () => {
  for (const file of ENTRY_FILES) {
    const source = readFileSync(path.join(root, file), 'utf8');
    const supported = { 'dynamic-import': true, hashbang: true };
    assert.equal(transformSync(source, { target: 'es2019', supported }).code, transformSync(source).code, file);
    assert.doesNotMatch(/require\(.*\)/.exec(source)![0], /node:/, file);
  }
});

test('the program gets the arguments in the same process, which signals and systemd rely on', (t) => {
  const checkout = createCheckout(t, 'console.log(process.ppid, ...process.argv.slice(2)); process.exitCode = 7;');
  for (const NODE_USE_SYSTEM_CA of [undefined, '0']) {
    const env = { ...process.env, NODE_USE_SYSTEM_CA, FORCE_COLOR: undefined };
    assert.equal(runAs({}, checkout, `${QUORATE} a --b`, { env }), `7: ${process.pid} a --b\n`);
  }
});

test("an error has the journal's priority prefix only if standard error is the journal", (t) => {
  const checkout = createCheckout(t);
  const file = path.join(checkout, 'journal');
  const journal = openSync(file, 'w');
  t.after(() => closeSync(journal));
  const { dev, ino } = fstatSync(journal, { bigint: true });
  const env = { ...process.env, JOURNAL_STREAM: `${dev}:${ino}` };
  runAs(OLD_NODE, checkout, QUORATE, { env, stdio: ['ignore', 'ignore', journal] });
  assert.match(readFileSync(file, 'utf8'), /^<3>quorate: /);
  assert.match(runAs(OLD_NODE, checkout, QUORATE, { env }), /^1: quorate: /);
});

test('Windows gets one line that names WSL 2, except for a client command', (t) => {
  const checkout = createCheckout(t);
  for (const command of [scripts.prestart, scripts.pretest, `${QUORATE} up`])
    assert.match(runAs({ platform: 'win32' }, checkout, command), /^1: quorate: .*WSL 2.*\n$/);
  assert.equal(runAs({ platform: 'win32' }, checkout, `${QUORATE} get`), '0: started\n');
});

test('after a production install, npm test names the command that completes it', (t) => {
  assert.match(runAs({}, createCheckout(t), scripts.pretest), /^1: .*Run: npm ci --include=dev\n$/);
});

test('a package that was installed from a git URL without scripts names the command that builds it', (t) => {
  const checkout = createCheckout(t);
  rmSync(path.join(checkout, 'cli'), { recursive: true });
  assert.match(runAs({}, checkout, `${QUORATE} up`), /^1: quorate: .*--ignore-scripts=false GIT-URL\n$/);
});
