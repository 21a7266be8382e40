/**
 * `node tools/image/prune-modules.ts DIRECTORY`: removes the files that the image does not need on this platform from a
 * `node_modules` directory.
 */
import { readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { isModuleFileWanted } from './module-files.ts';

const [directory] = process.argv.slice(2);
if (directory === undefined) {
  console.error('usage: node tools/image/prune-modules.ts DIRECTORY');
  process.exitCode = 2;
} else {
  for (const found of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!isModuleFileWanted(found, process.arch)) rmSync(path.join(directory, found), { recursive: true, force: true });
  }
}
