/** Formats the progress and the summary of a run. */
import { groupOf } from './groups.ts';
import { type FileResult, hasPassed, type Totals } from './run-files.ts';
import type { TestFile } from './suites.ts';

const SLOWEST_FILES_LISTED = 20;

/** The results of a test file or of a setup step. */
export type Part = Totals & { readonly repeatCommand: string; readonly advice?: string | undefined };

export function describeProgress(result: FileResult, finishedCount: number, fileCount: number): string {
  const position = String(finishedCount).padStart(String(fileCount).length);
  const success = result.passed > 0 ? 'ok  ' : 'skip';
  const verdict = hasPassed(result) ? success : 'FAIL';
  return `[${position}/${fileCount}] ${verdict} ${result.file} (${result.seconds.toFixed(1)} s)`;
}

export function describeTime({ file, seconds, cpuSeconds }: FileResult): string {
  const work = cpuSeconds === 0 ? '' : `, ${cpuSeconds.toFixed(1)} s of CPU time`;
  return `${file}: ${seconds.toFixed(1)} s${work}`;
}

export function describeSlowest(results: readonly FileResult[]): string {
  const slowest = results.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_FILES_LISTED);
  return ['Slowest files:', ...slowest.map((result) => `  ${describeTime(result)}`)].join('\n');
}

/** A passing run must not read as if every test had run. */
export function describeLeftOut(leftOut: readonly TestFile[]): string {
  const releaseOnlyCount = leftOut.filter(({ releaseOnly }) => releaseOnly).length;
  return `Test files left out of this run: ${leftOut.length}, of which ${releaseOnlyCount} are releaseOnly.`;
}

/** Reused results are not part of the totals, because those tests did not run. */
export function describeReused(reused: readonly TestFile[]): string {
  const groups = Map.groupBy(reused, (file) => groupOf(file)?.name);
  const counts = [...groups].map(([name, files]) => `${name} (${files.length})`).sort();
  return `Test files reused, because they have passed on the same inputs: ${reused.length}, in ${counts.join(', ')}.`;
}

export function addUp(parts: readonly Totals[]): Totals {
  return {
    passed: parts.reduce((sum, { passed }) => sum + passed, 0),
    failed: parts.flatMap(({ failed }) => failed),
    skipped: parts.flatMap(({ skipped }) => skipped),
  };
}

/** The end of the output, where readers look first. A truncated log may show only this part. */
export function summarize(parts: readonly Part[]): string {
  const { passed, failed, skipped } = addUp(parts);
  return [
    ...skipped.map(({ name, file, reason }) => `SKIPPED ${file}: ${name} (${reason})`),
    ...(skipped.length > 0 ? ['On Linux, a skip fails the run: declare a prerequisite instead.'] : []),
    ...parts.flatMap(describeFailures),
    `${passed} passed, ${failed.length} failed, ${skipped.length} skipped`,
  ].join('\n');
}

function describeFailures({ failed, repeatCommand, advice }: Part): string[] {
  return failed.flatMap(({ name, file, errorText }) => [
    `FAILED ${file}: ${name}`,
    ...(errorText === '' ? [] : [errorText.replaceAll(/^/gm, '  ')]),
    ...(advice === undefined ? [] : [`  ${advice}`]),
    `  To repeat: ${repeatCommand}`,
    '',
  ]);
}
