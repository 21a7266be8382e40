import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { loadFfi } from '../../platform/process/ffi.ts';
import type { ProcessMemory } from '../admission/memory-pressure.ts';

let collect: (() => void) | null = null;
let trim: (() => void) | null = null;

export const processMemory: Omit<ProcessMemory, 'cacheBytes' | 'shrinkCache'> = {
  residentBytes: () => process.memoryUsage.rss(),
  trim(): void {
    trim ??= mallocTrim();
    trim();
  },
  reclaim(): void {
    collect ??= garbageCollector();
    collect();
    processMemory.trim();
  },
};

function garbageCollector(): () => void {
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as NodeJS.GCFunction;
  return () => {
    gc();
    // V8 frees buffers in the background, and finishes that before its next collection.
    gc({ type: 'minor' });
  };
}

/** glibc keeps the free pages between its allocations, which neither V8's heap nor large buffers can use. */
function mallocTrim(): () => void {
  try {
    const libc = loadFfi().dlopen(null, { malloc_trim: { arguments: ['u64'], return: 'i32' } });
    return () => void libc.functions.malloc_trim(0n);
  } catch {
    // Other C libraries have no such function.
    return () => {};
  }
}
