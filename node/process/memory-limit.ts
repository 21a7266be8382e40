/**
 * Finds the memory limit that the kernel enforces. `process.constrainedMemory()` ignores the parents of a cgroup, and
 * on cgroup v1 returns the soft limit if that is lower.
 */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';

export type MemoryLimit = {
  readonly bytes: number;
  /** `--memory-limit`, `machine`, or the path of a cgroup's file. */
  readonly origin: string;
  /** The socket buffers that count toward this limit. They are not part of any process's resident memory. */
  readonly socketBytes: number;
};

/**
 * @param givenBytes the value of `--memory-limit`
 * @param root the directory that contains `proc` and `sys`
 */
export function memoryLimit(givenBytes: number | null = null, root = '/'): MemoryLimit {
  if (givenBytes !== null) return { bytes: givenBytes, origin: '--memory-limit', socketBytes: 0 };
  const cgroups = textOf(join(root, 'proc/self/cgroup'));
  const v1 = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(cgroups)?.[1];
  const names = (v1 ?? /^0::(.*)$/m.exec(cgroups)?.[1] ?? '').split('/').filter((name) => name !== '');
  let lowest: MemoryLimit = { bytes: totalmem(), origin: 'machine', socketBytes: 0 };
  // In a container, the mount's root can be the process's own cgroup. The deeper directories then do not exist.
  for (let depth = 0; depth <= names.length; depth += 1) {
    const directory = join(root, 'sys/fs/cgroup', v1 === undefined ? '' : 'memory', ...names.slice(0, depth));
    const origin = join(directory, v1 === undefined ? 'memory.max' : 'memory.stat');
    // On v1, this field includes the parents that the mount hides.
    const bytes = numberIn(origin, /^(?:hierarchical_memory_limit )?(\d+)$/m);
    if (bytes === null || bytes >= lowest.bytes) continue;
    lowest = { bytes, origin, socketBytes: numberIn(join(directory, 'memory.stat'), /^sock (\d+)$/m) ?? 0 };
  }
  return lowest;
}

function numberIn(path: string, pattern: RegExp): number | null {
  const digits = pattern.exec(textOf(path))?.[1];
  return digits === undefined ? null : Number(digits);
}

/** Returns an empty text if the file does not exist, as on systems other than Linux. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}
