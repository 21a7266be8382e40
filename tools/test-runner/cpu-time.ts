/** Tells how much work the processes were that this one has started. */
import { readFileSync } from 'node:fs';

/** Linux counts in hundredths of a second here, whatever the processor. */
const TICKS_PER_SECOND = 100;

/**
 * Processor time of all ended children, with that of every process that they had waited for. Null but on Linux, where
 * no system call is needed for it.
 */
export function cpuSecondsOfChildren(): number | null {
  if (process.platform !== 'linux') return null;
  const stat = readFileSync('/proc/self/stat', 'utf8');
  // The second field is the program's name, which may hold spaces and brackets; the sixteenth and seventeenth are the times.
  const afterName = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(afterName[13]) + Number(afterName[14])) / TICKS_PER_SECOND;
}
