/** Keeps a running member within its memory limit, which changes when its container is resized. */

import { warnOfOverriddenHeap } from '../../platform/process/heap-size.ts';
import { type MemoryLimit, memoryLimit } from '../../platform/process/memory-limit.ts';
import { isOutOfFiles } from '../../platform/process/out-of-files.ts';
import type { Timer } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import type { Admission } from '../admission/admission.ts';
import { admissionLimits } from '../admission/admission-limits.ts';
import { CacheBudget } from '../admission/cache-budget.ts';
import { watchMemoryPressure } from '../admission/memory-pressure.ts';
import type { Config } from '../config/config.ts';
import { processMemory } from './process-memory.ts';
import { processResources } from './process-resources.ts';

/** @param root as in `memoryLimit` */
export function trackMemoryLimit(
  config: Pick<Config, 'memoryLimitBytes' | 'clientTls'>,
  admission: Admission,
  cacheBytes: () => number,
  log: Log,
  root?: string,
): Timer {
  warnOfOverriddenHeap(process.env, log);
  let knownBytes: number | null = null;
  const readLimit = (): MemoryLimit => {
    const limit = memoryLimit(config.memoryLimitBytes, root);
    if (limit.bytes === knownBytes) return limit;
    const resources = processResources(limit.bytes);
    admission.processLimitBytes = limit.bytes;
    admission.setLimits(admissionLimits(resources, config.clientTls !== null));
    log('info', knownBytes === null ? 'memory_limit' : 'memory_limit_changed', {
      limit_bytes: limit.bytes,
      origin: limit.origin,
      budget_bytes: admission.memory.limitBytes,
      heap_bytes: resources.heapBytes,
    });
    knownBytes = limit.bytes;
    return limit;
  };
  const memory = { ...processMemory, cacheBytes, residentBytes: keepingLast(processMemory.residentBytes) };
  const cache = new CacheBudget();
  const report = (isUnderPressure: boolean): void => {
    admission.memory.isUnderPressure = isUnderPressure;
    admission.cacheLimitBytes = cache.update(admission.processLimitBytes, isUnderPressure, admission.clock.nowMs());
  };
  const timer = watchMemoryPressure(memory, keepingLast(readLimit), admission.clock, report);
  report(false);
  return timer;
}

/** Repeats the last result while no file descriptor is free. Even the resident size is read from a file. */
function keepingLast<T>(read: () => T): () => T {
  let last = read();
  return () => {
    try {
      last = read();
    } catch (error) {
      if (!isOutOfFiles(error)) throw error;
    }
    return last;
  };
}
