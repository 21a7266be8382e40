/** Lists the test files of the tree. It does not ask git, so it also works in an unpacked tarball. */
import { globSync } from 'node:fs';
import path from 'node:path';
import { readDeclaration } from './declarations.ts';
import { readDurations } from './durations.ts';
import { classify, type TestFile } from './suites.ts';

export function findTests(): TestFile[] {
  const durations = readDurations();
  return globSync('**/*.test.ts', { exclude: (file) => path.basename(file) === 'node_modules' })
    .map((file) => file.replaceAll('\\', '/'))
    .sort()
    .map((file) => classify(file, readDeclaration(file), durations[file]));
}
