/** The entry point of `quorate`. */
import { existsSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { useCodeCaches } from './code-cache.ts';
import { compileCacheDirectory } from './compile-cache.ts';
import { resolveCommand } from './container-command.ts';
import { applyMemoryFlags } from './memory-flags.ts';
import { endAfter } from './terminal/end-process.ts';

// By default, SIGUSR1 opens a debugger without authentication, and SIGUSR2 ends the process. etcd ignores both.
for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => {});

const args = resolveCommand(process.argv.slice(2), process.env, existsSync);
applyMemoryFlags(args[0], args[1]);

// The compile cache applies only to files that are loaded after this call.
enableCompileCache(compileCacheDirectory);
useCodeCaches();

void import('./program.ts').then(({ runQuorate }) => endAfter('quorate', runQuorate(args)));
