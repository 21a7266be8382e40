/** Decides how many processes the checks and tests run at once. A container may report all of its host's cores. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { findCgroups, memoryLimit, readOptionalFile } from '../platform/process/memory-limit.ts';

export type Capacity = { readonly cores: number; readonly memoryBytes: number };

const GIB = 2 ** 30;
/** For the operating system and the parent process. */
const RESERVED_GIB = 0.5;

export function readCapacity(): Capacity {
  return { cores: Math.min(availableParallelism(), Math.ceil(readCpuQuota())), memoryBytes: memoryLimit().bytes };
}

/** @param spareWorkers how many more processes than cores may run, because the processes also spend time waiting */
export function countWorkers({ cores, memoryBytes }: Capacity, gibPerWorker: number, spareWorkers = 1): number {
  return Math.max(1, Math.min(cores + spareWorkers, Math.floor((memoryBytes / GIB - RESERVED_GIB) / gibPerWorker)));
}

/** The lowest CPU quota of this process's cgroup and its parents, in cores. */
export function readCpuQuota(root = '/'): number {
  const { version, directories } = findCgroups('cpu', root);
  const files = version === 1 ? ['cpu.cfs_quota_us', 'cpu.cfs_period_us'] : ['cpu.max'];
  const quotas = directories.map((directory) => {
    const limit = /^(\d+)\s+(\d+)/.exec(files.map((file) => readOptionalFile(join(directory, file))).join(' '));
    return limit === null ? Number.POSITIVE_INFINITY : Number(limit[1]) / Number(limit[2]);
  });
  return Math.min(...quotas);
}
