import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { unpackDebianPackages } from './debian-packages.ts';
import { packagesOf, readPins } from './pinned-packages.ts';
import { platforms } from './platforms.ts';

test('the same packages are pinned for every platform', () => {
  const [first, ...others] = platforms.map((one) => packagesOf(one, readPins()).map(({ name }) => name));
  for (const names of others) assert.deepEqual(names, first);
});

test('the error for a package that a mirror has dropped names the mirror and both remedies', (t) => {
  const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-debian-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const unpack = (): void =>
    unpackDebianPackages(platforms[0]!, path.join(directory, 'root'), [`file:${directory}/mirror`]);
  assert.throws(unpack, ({ message }: Error) => {
    assert.match(message, /^\S+ \S+ \((?:amd64|all)\) could not be downloaded from file:\S+\/mirror:$/m);
    assert.match(message, /npm run pin-debian/);
    assert.match(message, /--debian-mirror https:\/\/snapshot\.debian\.org\/archive\/debian\/\d{8}T\d{6}Z$/m);
    return true;
  });
});
