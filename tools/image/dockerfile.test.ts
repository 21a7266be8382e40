import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { importsOf } from '../imports-of.ts';
import { entryPoints } from '../package/bundle.ts';
import { runCommand } from '../run-command.ts';
import { readPins, SHELL_PACKAGES } from './pinned-packages.ts';

const root = path.join(import.meta.dirname, '../..');
const linesOf = (file: string): string[] => readFileSync(path.join(root, file), 'utf8').split('\n');

test('the Dockerfile copies every directory that the program imports from', () => {
  const compiled = new Set(entryPoints.map((file) => path.join(root, file)));
  // The set grows during the iteration.
  for (const file of compiled) {
    for (const { specifier } of importsOf(readFileSync(file, 'utf8')))
      if (/^\..*\.ts$/.test(specifier)) compiled.add(path.join(path.dirname(file), specifier));
  }
  const directories = new Set([...compiled].map((file) => path.relative(root, file).split(path.sep)[0]!));
  assert.ok(directories.has('standby'));
  for (const directory of directories) {
    assert.ok(linesOf('Dockerfile').includes(`COPY ${directory} ${directory}`), `Dockerfile: ${directory}`);
    assert.ok(linesOf('.dockerignore').includes(`!${directory}`), `.dockerignore: ${directory}`);
  }
});

test('the Dockerfile records the same Debian packages as the release image', () => {
  const names = new Set(
    readPins()
      .packages.map(({ name }) => name)
      .filter((name) => !SHELL_PACKAGES.includes(name)),
  );
  assert.ok(linesOf('Dockerfile').some((line) => line.includes(`for name in ${[...names].sort().join(' ')}; do`)));
});

test("the Dockerfile resets the checkout's modes and line endings", {
  skip: process.platform !== 'linux' && 'platform: the Dockerfile uses GNU tools',
}, () => {
  const dockerfile = linesOf('Dockerfile').join('\n').replaceAll('\\\n', '');
  const step = /^RUN (find \/image .*)$/m.exec(dockerfile)?.[1] ?? '';
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-dockerfile-'));
  const script = `umask 027; mkdir -p out image/usr/local/bin
    touch out/index.html; printf 'line\\r\\n' > image/usr/local/bin/quorate
    ${step.replaceAll(' /', ' ./')}
    stat --format=%a out/index.html image/usr image/usr/local/bin/quorate; cat image/usr/local/bin/quorate`;
  assert.equal(runCommand('sh', ['-ec', script], { cwd: directory.path }), '644\n755\n755\nline\n');
});
