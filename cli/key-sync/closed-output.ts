/** A closed pipe, as with `head`, ends the process with exit code 0. That is wrong while the result is still open. */
import { writeStandardError } from '../../platform/process/journal.ts';
import { FAILURE_EXIT_CODE } from './exit-code.ts';
import type { SyncOptions } from './sync-options.ts';

export async function failOnClosedOutput({ dryRun, exitCode }: SyncOptions, work: () => Promise<void>): Promise<void> {
  if (dryRun && !exitCode) return work();
  const fail = ({ code }: NodeJS.ErrnoException): void => {
    if (code !== 'EPIPE') return;
    process.exitCode = exitCode ? FAILURE_EXIT_CODE : 1;
    writeStandardError(
      'error',
      'quorate: standard output was closed, so the command did not finish: redirect it to a file, and run the command again\n',
    );
  };
  process.stdout.prependListener('error', fail);
  try {
    await work();
  } finally {
    process.stdout.off('error', fail);
  }
}
