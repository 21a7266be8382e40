/** Estimates from the recorded durations how long the files of `.ci/run` take if none is reused. */
import type { TestFile } from './suites.ts';

/** With builds and empty caches, a slow machine needs about twice the recorded time, and two cores must finish within an hour. */
const MAX_CORE_MINUTES = 55;
const CORES = 2;
const SLOWEST_FILES_LISTED = 10;

/** @returns a message that names the slowest files, or null if CI is within its limit */
export function describeExcessTime(all: readonly TestFile[]): string | null {
  const files = all.filter(({ releaseOnly }) => !releaseOnly).sort((a, b) => coreSeconds(b) - coreSeconds(a));
  const minutes = files.reduce((sum, file) => sum + coreSeconds(file), 0) / 60;
  if (minutes <= MAX_CORE_MINUTES) return null;
  return [
    `The files of .ci/run take ${minutes.toFixed(1)} core-minutes, and the limit is ${MAX_CORE_MINUTES}.`,
    'Make files faster and record them again, or declare them releaseOnly. The slowest are:',
    ...files.slice(0, SLOWEST_FILES_LISTED).map((file) => `  ${file.path}: ${Math.round(coreSeconds(file))} s`),
  ].join('\n');
}

/** For how long the file occupies one core. */
function coreSeconds({ suite, runsAlone, seconds, cpuSeconds }: TestFile): number {
  // The CPU time of a file does not include Kubernetes, Docker, their containers and the test machines.
  if (suite === 'e2e' || suite === 'docker' || suite === 'machines') return seconds;
  return runsAlone ? CORES * seconds : cpuSeconds;
}
