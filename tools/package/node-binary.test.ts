import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { cpSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { runCommand } from '../run-command.ts';
import { isPinnedNode, readPinnedNode } from './node-binary.ts';

/** Like the tar of macOS and Alpine, this one lacks GNU's extensions. */
const PORTABLE_TAR = `for arg; do case $arg in --strip-components=*) ;; --*) echo "unknown option $arg" >&2; exit 1; esac; done
  PATH=$REAL_PATH exec tar "$@"`;

/** Returns the content of the downloaded Node, in a checkout where `npm` is this shell script. */
function download(npm: string): string {
  using tree = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-node-binary-'));
  const locate = (file: string): string => path.join(tree.path, file);
  const setup = 'mkdir -p bin out package/bin; echo pinned > package/bin/node; tar -czf node-test-1.0.0.tgz package';
  runCommand('sh', ['-ec', setup], { cwd: tree.path });
  const integrity = `sha512-${hash('sha512', readFileSync(locate('node-test-1.0.0.tgz')), 'base64')}`;
  const packages = { 'node_modules/node-test': { version: '1.0.0', integrity } };
  writeFileSync(locate('package-lock.json'), JSON.stringify({ packages }));
  writeFileSync(locate('bin/npm'), `#!/bin/sh\n${npm}\n`, { mode: 0o755 });
  writeFileSync(locate('bin/tar'), `#!/bin/sh\n${PORTABLE_TAR}\n`, { mode: 0o755 });
  cpSync(path.join(import.meta.dirname, 'node-binary.ts'), locate('tools/package/node-binary.ts'));
  const script = `fs.readFileSync(require('./tools/package/node-binary.ts').nodeFor('test', 'out').program, 'utf8')`;
  const env = { PATH: `${locate('bin')}:${process.env['PATH']}`, REAL_PATH: process.env['PATH']! };
  return runCommand(process.execPath, ['--print', script], { cwd: tree.path, env }).trim();
}

test('Node is unpacked without GNU tar', () => {
  assert.equal(download('cp *.tgz out'), 'pinned');
});

test('a download that differs from the lock file is rejected', () => {
  assert.throws(() => download('echo other > out/node-test-1.0.0.tgz'), /does not match the integrity hash/);
});

test('a failed download names its cause, although the outer npm is silent', () => {
  assert.throws(() => download('case "$*" in *--loglevel=error*) echo ENOTFOUND >&2; esac; exit 1'), /ENOTFOUND/);
});

test('another version or platform is not the pinned Node', () => {
  const pinned = { platform: 'linux', arch: 'x64', version: `v${readPinnedNode('linux-x64').version}` };
  assert.ok(isPinnedNode(pinned));
  for (const other of [{ version: 'v24.0.0' }, { platform: 'darwin' }, { arch: 's390x' }])
    assert.ok(!isPinnedNode({ ...pinned, ...other }), JSON.stringify(other));
});
