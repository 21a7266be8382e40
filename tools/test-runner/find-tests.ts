/** Lists the test files of the tree. It does not ask git, so it also works in an unpacked tarball. */
import { globSync } from 'node:fs';
import path from 'node:path';

export function findTests(): string[] {
  return globSync('**/*.test.ts', { exclude: (file) => path.basename(file) === 'node_modules' })
    .map((file) => file.replaceAll('\\', '/'))
    .sort();
}
