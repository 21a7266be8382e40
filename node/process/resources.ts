import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { Resources } from '../admission/admission-limits.ts';
import { containerMemoryBytes } from './container-memory.ts';

/** The resources of this process. @param memoryLimitBytes the value of `--memory-limit` */
export function processResources(memoryLimitBytes: number | null): Resources {
  return {
    memoryBytes: memoryLimitBytes ?? Math.min(containerMemoryBytes(), totalmem()),
    heapBytes: getHeapStatistics().heap_size_limit,
    openFiles: openFileLimit(),
  };
}

function openFileLimit(): number {
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1];
    return Number(limit ?? Number.POSITIVE_INFINITY);
  } catch {
    // Only Linux has this file.
    return Number.POSITIVE_INFINITY;
  }
}
