import type { Log } from '../runtime/log.ts';

/** Passes the heap flags that were too large to the re-executed process, which can log them. */
export const OVERRIDDEN_HEAP_VARIABLE = 'OVERRIDDEN_HEAP_FLAGS';

/** The smallest heap with which a member starts. */
const MIN_HEAP_MIB = 64;

/**
 * The size of V8's old generation: half of the memory limit. RocksDB, buffers and the Raft log need the rest, and V8 must
 * collect before the kernel kills the process.
 */
export function heapMiB(memoryLimitBytes: number): number {
  return Math.max(MIN_HEAP_MIB, Math.floor(memoryLimitBytes / 2 / 2 ** 20));
}

export function warnOfOverriddenHeap(env: Readonly<NodeJS.ProcessEnv>, log: Log): void {
  const flags = env[OVERRIDDEN_HEAP_VARIABLE];
  if (!flags) return;
  log('warn', 'heap_size_overridden', {
    flags,
    message:
      'the heap sizes exceed three quarters of the memory limit, so the defaults apply: lower them, or raise the limit',
  });
}
