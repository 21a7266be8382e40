/** The recorded durations of test files. They are committed, so that every machine computes the same shards. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

export type Duration = {
  readonly seconds: number;
  /** The CPU time of the file's process and of the descendants that it waited for. */
  readonly cpuSeconds: number;
};

export type Durations = Readonly<Record<string, Duration>>;

const FILE = 'test/durations.json';
/** Most files stay within both limits. Leaving them out keeps the record short. */
export const FAST_FILE: Duration = { seconds: 3, cpuSeconds: 0.4 };

export function readDurations(): Durations {
  return existsSync(FILE) ? (JSON.parse(readFileSync(FILE, 'utf8')) as Durations) : {};
}

/** Replaces the durations of the measured files, and drops those of deleted files. */
export function recordDurations(measured: readonly (Duration & { readonly file: string })[]): void {
  const durations = { ...readDurations() };
  for (const { file, seconds, cpuSeconds } of measured) {
    const rounded = { seconds: Math.round(seconds), cpuSeconds: Math.round(10 * cpuSeconds) / 10 };
    if (rounded.seconds < FAST_FILE.seconds && rounded.cpuSeconds <= FAST_FILE.cpuSeconds) delete durations[file];
    else durations[file] = rounded;
  }
  const files = Object.keys(durations).filter(existsSync).sort();
  const lines = files.map((file) => `  ${JSON.stringify(file)}: ${JSON.stringify(durations[file])}`);
  writeFileSync(FILE, `{\n${lines.join(',\n')}\n}\n`);
}
