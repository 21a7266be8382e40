import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
  scripts: Readonly<Record<string, string>>;
};

test('every npm script starts with a command that exists on Windows after npm ci', (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-cmd-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const commands = join(directory, 'node_modules/.bin');
  mkdirSync(commands, { recursive: true });
  const installed = scripts['preprepare']!.replace(/^node /, '');
  const onWindows = `Object.defineProperty(process, 'platform', { value: 'win32' }); require(${JSON.stringify(join(ROOT, installed))})`;
  execFileSync(process.execPath, ['-e', onWindows], { cwd: directory });
  const known = ['node', 'npm', ...readdirSync(commands).map((file) => file.replace(/\.cmd$/, ''))];
  for (const [name, script] of Object.entries(scripts)) assert.ok(known.includes(script.split(' ')[0]!), name);
  assert.equal(readFileSync(join(commands, 'exec.cmd'), 'utf8'), '@%*\r\n');
});
