/** Fetches the image's npm packages. Each is verified against its hash in package-lock.json. */
import { copyFileSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { declareBundledIn } from '../package/packed-manifest.ts';
import { runCommand } from '../run-command.ts';

const root = path.join(import.meta.dirname, '../..');

/**
 * Performs a clean install of the runtime dependencies for all platforms. The work tree's own `node_modules` may have
 * been edited during debugging.
 * @returns the path of `node_modules`
 */
export function installModules(directory: string): string {
  mkdirSync(directory, { recursive: true });
  for (const name of ['package.json', 'package-lock.json', '.npmrc']) {
    copyFileSync(path.join(root, name), path.join(directory, name));
  }
  declareBundledIn('devDependencies', path.join(directory, 'package.json'));
  runCommand('npm', ['ci', '--ignore-scripts', '--omit=dev', '--prefer-offline'], { cwd: directory });
  return path.join(directory, 'node_modules');
}
