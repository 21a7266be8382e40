import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { importsOf } from '../imports-of.ts';
import { entryPoints } from '../package/bundle.ts';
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
