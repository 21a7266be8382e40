/**
 * Writes the code caches that cli/code-cache.ts loads. It compiles every function and runs none, so the result does not
 * depend on timing, or on what the program would find on the build machine.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { cachePathOf, compileBundle, computeChecksum } from '../../cli/code-cache.ts';

/** @param node the executable that will load the caches */
export function writeCodeCaches(bundles: readonly string[], node: string): void {
  // Without this flag, the bytes depend on V8's random hash seed. Any other flag could make V8 reject the cache.
  execFileSync(node, ['--predictable', import.meta.filename, ...bundles], {
    env: { LD_LIBRARY_PATH: process.env['LD_LIBRARY_PATH'] },
  });
}

/** Whether the file is a code cache that Node.js cannot use on this architecture. */
export function isForeignCodeCache(file: string, arch: string): boolean {
  return arch !== process.arch && file.endsWith(cachePathOf(''));
}

function writeCodeCache(bundle: string): void {
  const source = readFileSync(bundle);
  setFlagsFromString('--no-lazy');
  const script = compileBundle(source);
  // The cache records the flags, which must equal those of the process that loads it.
  setFlagsFromString('--lazy');
  const bytecode = script.createCachedData();
  writeFileSync(cachePathOf(bundle), Buffer.concat([bytecode, computeChecksum(source, bytecode)]));
}

if (import.meta.main) for (const bundle of process.argv.slice(2)) writeCodeCache(bundle);
