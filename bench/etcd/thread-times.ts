/** Reports the CPU time of Quorate's members during a load, by thread type. */
import { markdownTable } from '../markdown-table.ts';
import type { ThreadUsage } from '../process-usage.ts';

type Kind = 'leaderMain' | 'followerMain' | 'v8' | 'libuv' | 'rocksDb' | 'other';

/** CPU seconds, summed over all members. */
export type ThreadTimes = Readonly<Record<Kind, number>>;

/** The cost of a load in one round. */
type Round = {
  readonly cpuUsPerRequest: number;
  /** Null if thread statistics were unavailable. */
  readonly threads: ThreadTimes | null;
};

/** Substrings of the thread names that Node and RocksDB use. */
const NAMES: readonly (readonly [string, Kind])[] = [
  ['V8Worker', 'v8'],
  ['libuv-worker', 'libuv'],
  ['rocksdb:', 'rocksDb'],
];

/**
 * Breaks down the members' CPU time during a load.
 * @param before the threads of all members before the load
 * @param after the threads of all members after the load
 * @param pids the members' process IDs, starting with the leader's
 * @param cpuSeconds the CPU time of these processes during the load
 */
export function threadTimes(
  before: readonly ThreadUsage[],
  after: readonly ThreadUsage[],
  pids: readonly number[],
  cpuSeconds: number,
): ThreadTimes {
  const earlier = new Map(before.map((thread) => [thread.id, thread.cpuSeconds]));
  const times = { leaderMain: 0, followerMain: 0, v8: 0, libuv: 0, rocksDb: 0, other: 0 };
  for (const thread of after) {
    // A new thread may reuse the ID of an exited thread that had more CPU time.
    times[kindOf(thread, pids)] += Math.max(0, thread.cpuSeconds - (earlier.get(thread.id) ?? 0));
  }
  // The remainder belongs to threads that exited during the load, or results from rounding to ticks.
  times.other += Math.max(0, cpuSeconds - sumOf(times));
  return times;
}

function kindOf({ id, name }: ThreadUsage, pids: readonly number[]): Kind {
  if (pids.includes(id)) return id === pids[0] ? 'leaderMain' : 'followerMain';
  return NAMES.find(([part]) => name.includes(part))?.[1] ?? 'other';
}

const columns: readonly { readonly title: string; readonly of: (times: ThreadTimes) => number }[] = [
  { title: 'leader’s main thread', of: ({ leaderMain }) => leaderMain },
  { title: 'all main threads', of: ({ leaderMain, followerMain }) => leaderMain + followerMain },
  { title: 'V8 workers', of: ({ v8 }) => v8 },
  { title: 'libuv workers', of: ({ libuv }) => libuv },
  { title: 'RocksDB', of: ({ rocksDb }) => rocksDb },
  { title: 'other threads', of: ({ other }) => other },
];

/**
 * A Markdown table of the microseconds per request for each thread type, or null if thread statistics are unavailable.
 * All figures for a load come from the round with the median CPU time, so they add up to that median. Separate medians
 * for each thread type would not add up.
 */
export function threadTable(loads: ReadonlyMap<string, readonly Round[]>): string | null {
  if (loads.size === 0) return null;
  const rows: string[][] = [];
  for (const [load, rounds] of loads) {
    const middle = medianRounds(rounds);
    if (middle.some(({ threads }) => threads === null)) return null;
    const cells = columns.map(({ of }) => {
      const sum = middle.reduce((us, round) => us + round.cpuUsPerRequest * shareOf(round.threads!, of), 0);
      return (sum / middle.length).toFixed(1);
    });
    rows.push([load, ...cells]);
  }
  return markdownTable(['workload', ...columns.map(({ title }) => title)], rows);
}

/** The round with the median CPU time, or the two middle rounds if their number is even. */
function medianRounds(rounds: readonly Round[]): Round[] {
  const sorted = [...rounds].sort((a, b) => a.cpuUsPerRequest - b.cpuUsPerRequest);
  return sorted.slice(Math.floor((sorted.length - 1) / 2), Math.floor(sorted.length / 2) + 1);
}

/**
 * The fraction of the total CPU time that the threads selected by `of` used. Absolute times are unsuitable: the kernel
 * rounds each thread's time, so the sum over the threads can exceed the CPU time of the processes.
 */
function shareOf(times: ThreadTimes, of: (times: ThreadTimes) => number): number {
  const sum = sumOf(times);
  return sum === 0 ? 0 : of(times) / sum;
}

function sumOf(times: ThreadTimes): number {
  return Object.values(times).reduce((sum, seconds) => sum + seconds, 0);
}
