import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import path from 'node:path';

const root = path.join(import.meta.dirname, '../..');

/** Copies the tracked files from the work tree, except those that no package needs. */
export function copyCheckout(directory: string): void {
  const args = ['-c', 'safe.directory=*', 'ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const names = execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0').slice(0, -1);
  for (const name of names.filter((file) => !/^(?:test|bench)\//.test(file))) {
    cpSync(path.join(root, name), path.join(directory, name));
  }
}
