/** The entry point of `quorate`. */
import { existsSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { compileCacheDirectory } from './compile-cache.ts';
import { resolveCommand } from './container-command.ts';
import { applyMemoryFlags } from './memory-flags.ts';

const args = resolveCommand(process.argv.slice(2), process.env, existsSync);
applyMemoryFlags(args[0]);

// The compile cache halves a member's startup time.
enableCompileCache(compileCacheDirectory);

const [{ endAfter }, { runQuorate }] = await Promise.all([import('./end-process.ts'), import('./program.ts')]);
void endAfter('quorate', runQuorate(args));
