/** Reads from /proc what processes and their threads have used: Linux only. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';

/** The kernel's clock ticks are always reported at this rate, whatever it runs at inside. */
const TICKS_PER_SECOND = 100;

export type Usage = { readonly cpuSeconds: number; readonly residentBytes: number };

export type ThreadUsage = {
  /** No other thread of the machine has it; that of a main thread is the id of its process. */
  readonly id: number;
  /** At most 15 characters: the kernel cuts the rest off. */
  readonly name: string;
  readonly cpuSeconds: number;
};

export function usageOf(pid: number): Usage {
  const { cpuSeconds } = parseStat(readFileSync(`/proc/${pid}/stat`, 'latin1'));
  const resident = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'));
  return { cpuSeconds, residentBytes: Number(resident?.[1] ?? 0) * 1024 };
}

/** The most memory that the process has had since `forgetPeak`, or since it began. */
export function peakResidentBytes(pid: number): number {
  const peak = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'));
  return Number(peak?.[1] ?? 0) * 1024;
}

export function forgetPeak(pid: number): void {
  // proc(5): 5 sets the peak to what the process has at this moment.
  writeFileSync(`/proc/${pid}/clear_refs`, '5');
}

/** The threads that the process has at this moment; null where the system does not tell. */
export function threadsOf(pid: number): ThreadUsage[] | null {
  const directory = `/proc/${pid}/task`;
  if (!existsSync(directory)) return null;
  return readdirSync(directory).flatMap((id) => {
    try {
      return [parseStat(readFileSync(`${directory}/${id}/stat`, 'latin1'))];
    } catch {
      // The thread has ended since the folder was listed.
      return [];
    }
  });
}

/** Reads the `stat` of a process or of a thread. Its name is in parentheses, and may have some itself. */
export function parseStat(stat: string): ThreadUsage {
  const nameEnd = stat.lastIndexOf(')');
  const fields = stat.slice(nameEnd + 2).split(' ');
  return {
    id: Number.parseInt(stat, 10),
    name: stat.slice(stat.indexOf('(') + 1, nameEnd),
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
  };
}
