/** The program as the npm package and the image contain it. It starts faster and uses less memory than the sources. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';

const root = path.join(import.meta.dirname, '../..');

/** A release's tree has no development dependencies, so every tree uses the bundler of this one. */
const SHARE_BUNDLER = `
  import { registerHooks } from 'node:module';
  const bundler = ${JSON.stringify(import.meta.resolve('esbuild'))};
  registerHooks({ resolve: (name, context, next) => next(name === 'esbuild' ? bundler : name, context) });`;

/** Compiles a tree's program into an empty directory, and returns the path of its entry point. */
export function installProgram(directory: string, tree: string = root): string {
  const dist = path.join(directory, 'dist');
  const hook = `--import=data:text/javascript,${encodeURIComponent(SHARE_BUNDLER)}`;
  execFileSync(process.execPath, [hook, path.join(tree, 'tools/package/compile.ts'), dist], { stdio: 'inherit' });
  symlinkSync(path.join(tree, 'node_modules'), path.join(directory, 'node_modules'));
  return path.join(dist, 'cli/main.js');
}

/** Compiles a tree's program into a new directory, which is removed when this process exits. */
export function installTemporaryProgram(tree: string = root): string {
  const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-program-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  return installProgram(directory, tree);
}
