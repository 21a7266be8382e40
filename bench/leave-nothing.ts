/** Ends the processes that a benchmark has started and removes what they wrote, however it ends: by Ctrl-C, too. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';

/** To be called before anything is started or written. */
export function leaveNothingBehind(): void {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
  // Whoever asks for a temporary folder from here on gets one inside, and so do the processes that are started.
  process.env['TMPDIR'] = directory;
  process.once('exit', () => {
    for (const pid of children()) process.kill(pid, 'SIGKILL');
    // A process that is being killed may still write a file: the folder is then not empty at the first attempt.
    rmSync(directory, { recursive: true, force: true, maxRetries: 20 });
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
}

/** The processes that this one has started and that still run; none where the system does not tell. */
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
