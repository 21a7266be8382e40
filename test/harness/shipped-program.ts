/** The program as the npm package and the image contain it. It starts faster and uses less memory than the sources. */
import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import path from 'node:path';

const root = path.join(import.meta.dirname, '../..');

/** Compiles the program into an empty directory, and returns the path of its entry point. */
export function installProgram(directory: string): string {
  const dist = path.join(directory, 'dist');
  execFileSync(process.execPath, [path.join(root, 'tools/package/compile.ts'), dist], { stdio: 'inherit' });
  symlinkSync(path.join(root, 'node_modules'), path.join(directory, 'node_modules'));
  return path.join(dist, 'cli/main.js');
}
