/**
 * Exits the process when the command is done, even if a handle was left open. A forgotten socket could otherwise block
 * a script or cron job for minutes.
 */
import { writeStandardError } from '../../platform/process/journal.ts';

/** How long remaining handles may take to close after the command is done. */
const GRACE_MS = 1_000;

/**
 * Waits for the work, and then exits with `process.exitCode`. Output is always flushed first, however slow its reader.
 * Handles that are still open then get `GRACE_MS` to close.
 * @param program the prefix of error messages
 */
export async function endAfter(program: string, work: Promise<void>): Promise<void> {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // A closed pipe, as with `head`, is not a failure, unless the command has already set an exit code.
    if (error.code === 'EPIPE') process.exit();
    writeStandardError('error', `${program}: cannot write to standard output: ${error.message}\n`);
    process.exit(1);
  });
  // Node exits with code 0 when the event loop is empty, even if the work is unfinished.
  const reportStandstill = (): never => {
    writeStandardError(
      'error',
      `${program}: the command stopped before it finished; this is a bug, please report it\n`,
    );
    process.exit(1);
  };
  process.once('beforeExit', reportStandstill);
  await work;
  await Promise.all([process.stdout, process.stderr].map(isTaken));
  process.off('beforeExit', reportStandstill);
  // Exit explicitly. In a natural exit, Node removes the signal handlers first, so a late Ctrl-C would replace the exit
  // code.
  process.once('beforeExit', () => process.exit());
  setTimeout(() => process.exit(), GRACE_MS).unref();
}

/** Resolves when all output has been flushed. */
function isTaken(stream: NodeJS.WriteStream): Promise<void> {
  if (stream.writableLength === 0) return Promise.resolve();
  return new Promise((resolve) => stream.write('', () => resolve()));
}
