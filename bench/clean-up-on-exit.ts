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
    for (const pid of listDescendants(process.pid)) kill(pid);
    // Retry, because a process that is being killed may still write a file into the directory.
    rmSync(directory, { recursive: true, force: true, maxRetries: 20 });
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has exited with its parent.
  }
}

/** The running descendants of a process. Empty if the operating system does not report them. */
function listDescendants(pid: number): number[] {
  try {
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1')
      .split(' ')
      .map(Number)
      .filter(Boolean)
      .flatMap((child) => [child, ...listDescendants(child)]);
  } catch {
    return [];
  }
}
