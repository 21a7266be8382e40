/**
 * Starts a member's process so that it stays small. V8 sizes its young generation by the machine, and lets the old one
 * grow by it; glibc keeps a heap for each thread, and RocksDB has several. On a large machine that is half of a
 * member's memory, for nothing that it would notice. V8 keeps the threads that it collects on: with one alone, the work moves
 * to the main thread.
 */
import { containerMemoryBytes } from '../node/process/container-memory.ts';
import { compileCacheDirectory } from './compile-cache.ts';

export const memberNodeFlags: readonly string[] = [
  `--max-semi-space-size=${semiSpaceMiB()}`,
  `--max-old-space-size=${oldSpaceMiB()}`,
];
export const memberEnvironment: Readonly<Record<string, string>> = {
  MALLOC_ARENA_MAX: '2',
  // Unless these two are set, glibc raises both to the largest piece that was freed once: a segment of the log, which
  // it then never gives back. The largest values of the default limit stay below them: otherwise each copy of one would get new pages from the kernel.
  MALLOC_MMAP_THRESHOLD_: String(2 * 2 ** 20),
  MALLOC_TRIM_THRESHOLD_: String(16 * 2 ** 20),
  // The cache serves from the first file on: the code that strips types takes 15 MiB, and is not loaded for cached
  // files.
  NODE_COMPILE_CACHE: compileCacheDirectory,
};

/**
 * Flags for the operator, which reads and writes small objects: a young generation that grows would only delay freeing
 * them.
 */
const operatorNodeFlags: readonly string[] = ['--max-semi-space-size=2', '--max-old-space-size=512'];

/**
 * Size of V8's young generation. 20 MiB more save a fifth of the processor time of a thousand clients' puts: that is
 * worth it where there is room.
 */
function semiSpaceMiB(): number {
  return limitMiB() < 512 ? 4 : 16;
}

/**
 * Size of V8's old generation: half of what a container may have. The rest is for RocksDB and the log, and V8 must
 * collect before the kernel kills the process.
 */
function oldSpaceMiB(): number {
  return Math.max(64, Math.min(1024, Math.floor(limitMiB() / 2)));
}

function limitMiB(): number {
  return containerMemoryBytes() / 2 ** 20;
}

/**
 * Begins the process of a member or an operator anew with its flags, under the same id, unless it has them or others in
 * their place. Whatever was loaded before is loaded twice.
 */
export function becomeSmall(command: string | undefined): void {
  const flags = command === 'node' ? memberNodeFlags : command === 'operator' ? operatorNodeFlags : [];
  const given = [...process.execArgv, ...(process.env['NODE_OPTIONS'] ?? '').split(' ')];
  const missing = missingFlags(flags, given, limitMiB());
  if (missing.length === 0 || process.execve === undefined) return;
  const args = [process.execPath, ...process.execArgv, ...missing, ...process.argv.slice(1)];
  process.execve(process.execPath, args, { ...process.env, ...memberEnvironment });
}

/** The largest share of a container's memory that a heap may have. */
const MOST_HEAP = 0.75;

/**
 * The flags that a process lacks. A heap that leaves no room beside it was meant for a larger container, as the
 * operator's is when a vertical autoscaler lowers the limit of the pod: the kernel would kill the member before V8
 * collects.
 */
export function missingFlags(flags: readonly string[], given: readonly string[], limitMiB: number): readonly string[] {
  const isTooMuch = (flag: string): boolean =>
    nameOf(flag) === '--max-old-space-size' && Number(flag.split('=')[1]) > MOST_HEAP * limitMiB;
  return flags.filter(
    (flag) => !given.some((one) => one === flag || (nameOf(one) === nameOf(flag) && !isTooMuch(one))),
  );
}

function nameOf(flag: string): string {
  return flag.replace(/=.*/, '');
}
