import { readFileSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { isOutOfFiles } from '../../platform/process/out-of-files.ts';
import type { Resources } from '../admission/admission-limits.ts';

/** The resources of this process. */
export function processResources(memoryBytes: number): Resources {
  return {
    memoryBytes,
    heapBytes: getHeapStatistics().heap_size_limit,
    openFiles: openFileLimit(),
  };
}

function openFileLimit(): number {
  try {
    const limit = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1];
    return Number(limit ?? Number.POSITIVE_INFINITY);
  } catch (error) {
    if (isOutOfFiles(error)) throw error;
    // Only Linux has this file.
    return Number.POSITIVE_INFINITY;
  }
}
