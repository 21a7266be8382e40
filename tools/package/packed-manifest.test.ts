import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import { externalPackages } from './external-packages.ts';
import { declareBundledIn } from './packed-manifest.ts';

test('packing keeps only the dependencies that are not bundled, and then restores package.json exactly', async () => {
  await using directory = await temporaryDirectory();
  const file = path.join(directory.path, 'package.json');
  const original = readFileSync(path.join(import.meta.dirname, '../../package.json'), 'utf8');
  writeFileSync(file, original);
  declareBundledIn('devDependencies', file);
  const { dependencies, optionalDependencies } = JSON.parse(readFileSync(file, 'utf8'));
  assert.deepEqual(Object.keys({ ...dependencies, ...optionalDependencies }).sort(), externalPackages.toSorted());
  declareBundledIn('dependencies', file);
  assert.equal(readFileSync(file, 'utf8'), original);
});
