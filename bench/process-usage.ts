/** Reads the resource usage of processes and threads from /proc. Linux only. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';

/** The kernel always reports ticks at this rate, regardless of its internal tick rate. */
const TICKS_PER_SECOND = 100;

export type Usage = { readonly cpuSeconds: number; readonly residentBytes: number };

export type ThreadUsage = {
  /** Unique on the machine. A main thread's ID equals its process ID. */
  readonly id: number;
  /** The kernel truncates the name to 15 characters. */
  readonly name: string;
  readonly cpuSeconds: number;
};

export function usageOf(pid: number): Usage {
  const { cpuSeconds } = parseStat(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  const resident = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'));
  return { cpuSeconds, residentBytes: Number(resident?.[1] ?? 0) * 1024 };
}

/** The peak resident memory of the process since `resetPeak`, or since the process started. */
export function peakResidentBytes(pid: number): number {
  const peak = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'));
  return Number(peak?.[1] ?? 0) * 1024;
}

export function resetPeak(pid: number): void {
  // proc(5): writing 5 resets the peak to the current resident size.
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
}

/** The current threads of the process, or null if the operating system does not report them. */
export function threadsOf(pid: number): ThreadUsage[] | null {
  const directory = `/proc/${pid}/task`;
  if (!existsSync(directory)) return null;
  return readdirSync(directory).flatMap((id) => {
    try {
      return [parseStat(readFileSync(`${directory}/${id}/stat`, 'latin1'))];
    } catch {
      // The thread exited after the directory was listed.
      return [];
    }
  });
}

/** Parses the `stat` file of a process or thread. The name is in parentheses and may itself contain parentheses. */
export function parseStat(stat: string): ThreadUsage {
  const nameEnd = stat.lastIndexOf(')');
  const fields = stat.slice(nameEnd + 2).split(' ');
  return {
    id: Number.parseInt(stat, 10),
    name: stat.slice(stat.indexOf('(') + 1, nameEnd),
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
  };
}
