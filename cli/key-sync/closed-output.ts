/** A closed pipe, as with `head`, ends the process with exit code 0. That is wrong while keys remain to be written. */
import { writeStandardError } from '../../platform/process/journal.ts';

export async function failOnClosedOutput(work: () => Promise<void>): Promise<void> {
  const fail = ({ code }: NodeJS.ErrnoException): void => {
    if (code !== 'EPIPE') return;
    process.exitCode = 1;
    writeStandardError(
      'error',
      'quorate: standard output was closed, so some changes may not have been applied: redirect it to a file, and run the command again\n',
    );
  };
  process.stdout.prependListener('error', fail);
  try {
    await work();
  } finally {
    process.stdout.off('error', fail);
  }
}
