/** Parses the output of etcd's `benchmark --precise`. */

export type BenchmarkReport = {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failures: number;
};

/**
 * Parses the summaries of a run. A mixed load prints one summary for reads and one for writes, and a watch load prints
 * one for puts and one for watches. Rates are summed. Latencies come from the last summary (the writes or the watches).
 *
 * A missing percentile counts as zero. It means that the watch event arrived before the response to the put.
 * @throws Error if there is no summary
 */
export function parseReport(output: string): BenchmarkReport {
  const rates = numbers(output, /Requests\/sec:\s+([\d.e+-]+)/g);
  const last = output.slice(output.lastIndexOf('Requests/sec:'));
  if (rates.length === 0) throw new Error(`no summary in the benchmark output:\n${output}`);
  return {
    perSecond: rates.reduce((sum, rate) => sum + rate, 0),
    p50Ms: percentileMs(last, '50'),
    p99Ms: percentileMs(last, '99'),
    failures: numbers(output, /^\s+\[(\d+)\]\t(?!\|)/gm).reduce((sum, count) => sum + count, 0),
  };
}

function percentileMs(summary: string, percent: string): number {
  return 1000 * (numbers(summary, new RegExp(`^\\s+${percent}% in ([\\d.e+-]+) secs`, 'gm'))[0] ?? 0);
}

function numbers(text: string, pattern: RegExp): number[] {
  return [...text.matchAll(pattern)].map((match) => Number(match[1]));
}
