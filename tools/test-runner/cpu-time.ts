/** Measures the CPU time of this process's children. */
import { readFileSync } from 'node:fs';

/** Linux reports these times in hundredths of a second on every architecture. */
const TICKS_PER_SECOND = 100;

/**
 * The CPU time of all exited children, including the descendants that they waited for. The value comes from /proc, so
 * it is 0 on systems other than Linux.
 */
export function cpuSecondsOfChildren(): number {
  if (process.platform !== 'linux') return 0;
  const stat = readFileSync('/proc/self/stat', 'utf8');
  // Field 2 is the program name, which may contain spaces and parentheses. Fields 16 and 17 are the times.
  const afterName = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(afterName[13]) + Number(afterName[14])) / TICKS_PER_SECOND;
}
