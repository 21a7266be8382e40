/** Kills a benchmark's child processes and removes their files when it exits, including on Ctrl-C. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';

/** Call this before starting any process or writing any file. */
export function cleanUpOnExit(): void {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
  // From now on, this process and its children create their temporary directories inside this one.
  process.env['TMPDIR'] = directory;
  process.once('exit', () => {
    for (const pid of children()) process.kill(pid, 'SIGKILL');
    // Retry, because a process that is being killed may still write a file into the directory.
    rmSync(directory, { recursive: true, force: true, maxRetries: 20 });
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
}

/** The running children of this process. Empty if the operating system does not report them. */
function children(): number[] {
  try {
    return readFileSync(`/proc/${process.pid}/task/${process.pid}/children`, 'latin1')
      .split(' ')
      .map(Number)
      .filter(Boolean);
  } catch {
    return [];
  }
}
