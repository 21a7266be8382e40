/** Groups test files into processes. Most files take longer to load their imports than to run their tests. */
import type { TestFile } from './suites.ts';

/** The work of one process. If it has several files, `path` is their directory. */
export type Job = TestFile & { readonly files: readonly string[] };

/**
 * Files that declare `sharesProcess` run with the others of their directory, such as `node/etcd`. They do so only if
 * all of them are selected, so that a directory's result always covers the same files in the same order.
 */
export function groupIntoJobs(selected: readonly TestFile[], leftOut: readonly TestFile[]): Job[] {
  const incomplete = new Set(leftOut.map(jobPathOf));
  const groups = Map.groupBy(selected, (file) => (incomplete.has(jobPathOf(file)) ? file.path : jobPathOf(file)));
  return [...groups].map(([path, files]) => (files.length === 1 ? jobOf(files[0]!) : combine(path, files)));
}

export function jobOf(file: TestFile): Job {
  return { ...file, files: [file.path] };
}

function jobPathOf({ path, suite, runsAlone, sharesProcess }: TestFile): string {
  if (!sharesProcess || runsAlone || suite !== 'core') return path;
  return path.split('/').slice(0, -1).slice(0, 2).join('/');
}

function combine(path: string, files: readonly TestFile[]): Job {
  return {
    ...files[0]!,
    path,
    files: files.map((file) => file.path).sort(),
    seconds: files.reduce((sum, file) => sum + file.seconds, 0),
    cpuSeconds: files.reduce((sum, file) => sum + file.cpuSeconds, 0),
  };
}
