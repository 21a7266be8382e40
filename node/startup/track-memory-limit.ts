/** Keeps a running member within its memory limit, which changes when its container is resized. */

import { warnOfOverriddenHeap } from '../../platform/process/heap-size.ts';
import { type MemoryLimit, memoryLimit } from '../../platform/process/memory-limit.ts';
import { isOutOfFiles } from '../../platform/process/out-of-files.ts';
import type { Timer } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { admissionLimits } from '../admission/admission-limits.ts';
import { CACHE_SHARE, CacheBudget } from '../admission/cache-budget.ts';
import { type ProcessMemory, watchMemoryPressure } from '../admission/memory-pressure.ts';
import type { Config } from '../config/config.ts';
import type { LocalMember } from '../server/member.ts';
import { processMemory } from './process-memory.ts';
import { processResources } from './process-resources.ts';

/** @param root as in `memoryLimit` */
export function trackMemoryLimit(
  config: Pick<Config, 'memoryLimitBytes' | 'cacheBytes' | 'clientTls'>,
  member: Pick<LocalMember, 'admission' | 'cacheBytes' | 'resizeCache'>,
  log: Log,
  root?: string,
): Timer {
  const { admission } = member;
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
    const allowedBytes = Math.floor(limit.bytes * CACHE_SHARE.atMost);
    if (config.cacheBytes !== null && config.cacheBytes > allowedBytes) {
      log('warn', 'cache_size_reduced', {
        cache_size_bytes: config.cacheBytes,
        allowed_bytes: allowedBytes,
        message: '--cache-size exceeds half of the memory limit, so the cache is smaller: lower it, or raise the limit',
      });
    }
    knownBytes = limit.bytes;
    return limit;
  };
  // A resize can lower the limit of a running member, so a cache that is too large is no reason to exit.
  const budget = new CacheBudget(config.cacheBytes === null ? CACHE_SHARE.byDefault : CACHE_SHARE.atMost);
  const report = (isUnderPressure: boolean): void => {
    admission.memory.isUnderPressure = isUnderPressure;
    admission.cacheLimitBytes = budget.update(admission.processLimitBytes, isUnderPressure, admission.clock.nowMs());
  };
  const memory: ProcessMemory = {
    ...processMemory,
    residentBytes: keepingLast(processMemory.residentBytes),
    cacheBytes: () => member.cacheBytes(),
    shrinkCache(how) {
      const nowMs = admission.clock.nowMs();
      const hasShrunk = budget.shrink(how, member.cacheBytes(), nowMs);
      admission.cacheLimitBytes = budget.update(admission.processLimitBytes, true, nowMs);
      member.resizeCache();
      return hasShrunk;
    },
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
