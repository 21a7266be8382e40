/**
 * Finds the memory limit that the kernel enforces. `process.constrainedMemory()` ignores the parents of a cgroup, and
 * on cgroup v1 returns the soft limit if that is lower.
 */
import { existsSync, readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { isOutOfFiles } from './out-of-files.ts';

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
 * @throws if no file descriptor is free
 */
export function memoryLimit(givenBytes: number | null = null, root = '/'): MemoryLimit {
  if (givenBytes !== null) return { bytes: givenBytes, origin: '--memory-limit', socketBytes: 0 };
  const { version, directories } = findCgroups('memory', root);
  // On v1, `memory.stat` includes the parents that the mount hides. gVisor does not have that file.
  const files = version === 2 ? ['memory.max'] : ['memory.limit_in_bytes', 'memory.stat'];
  let lowest: MemoryLimit = { bytes: totalmem(), origin: 'machine', socketBytes: 0 };
  for (const directory of directories) {
    for (const origin of files.map((file) => join(directory, file))) {
      const bytes = numberIn(origin, /^(?:hierarchical_memory_limit )?(\d+)$/m);
      if (bytes === null || bytes >= lowest.bytes) continue;
      lowest = { bytes, origin, socketBytes: numberIn(join(directory, 'memory.stat'), /^sock (\d+)$/m) ?? 0 };
    }
  }
  return lowest;
}

/** The directories of this process's cgroup and of its parents, for one controller. */
export function findCgroups(controller: 'memory' | 'cpu', root: string): { version: 1 | 2; directories: string[] } {
  const cgroups = readOptionalFile(join(root, 'proc/self/cgroup'));
  const v1 = new RegExp(`^\\d+:(?:[^:]*,)?${controller}(?:,[^:]*)?:(.*)$`, 'm').exec(cgroups)?.[1];
  const mount = join(root, 'sys/fs/cgroup');
  if (v1 !== undefined) return { version: 1, directories: visibleCgroups(join(mount, controller), v1) };
  return { version: 2, directories: visibleCgroups(mount, /^0::(.*)$/m.exec(cgroups)?.[1] ?? '') };
}

/** The directories from the mount down to a cgroup. A container's mount starts at its own cgroup, partway down `path`. */
function visibleCgroups(mount: string, path: string): string[] {
  const names = path.split('/').filter((name) => name !== '');
  while (names.length > 0 && !existsSync(join(mount, ...names))) names.shift();
  return [mount, ...names.map((_, index) => join(mount, ...names.slice(0, index + 1)))];
}

function numberIn(path: string, pattern: RegExp): number | null {
  const digits = pattern.exec(readOptionalFile(path))?.[1];
  return digits === undefined ? null : Number(digits);
}

/** Returns an empty text if the file does not exist, as on systems other than Linux. */
export function readOptionalFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (isOutOfFiles(error)) throw error;
    return '';
  }
}
