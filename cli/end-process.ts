/**
 * The way out of a program: its process ends when its work is done, whatever was forgotten on the way. A socket that
 * nobody closed would otherwise hold it for minutes, and with it the script or the cron job that waits for it.
 */

/** How long what a command has left behind may take to end by itself, once the command is done. */
const GRACE_MS = 1_000;

/**
 * Waits for the work, and then ends the process with `process.exitCode`. Nothing is cut off: a command is done only when
 * all that it wants is done, and output that a slow reader has yet to take is waited for without end. A process that
 * nothing holds ends at once, since the timer does not hold it either.
 *
 * @param program the name that messages begin with
 */
export async function endAfter(program: string, work: Promise<void>): Promise<void> {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // A reader that takes only the first lines has not made the command fail, unless the command says that all of it
    // matters, and has set the exit code.
    if (error.code === 'EPIPE') process.exit();
    process.stderr.write(`${program}: cannot write to standard output: ${error.message}\n`);
    process.exit(1);
  });
  // Node ends a process in which nothing can happen any more, and would call that a success.
  const reportStandstill = (): never => {
    process.stderr.write(`${program}: the command stopped before it finished; this is a bug, please report it\n`);
    process.exit(1);
  };
  process.once('beforeExit', reportStandstill);
  await work;
  await Promise.all([process.stdout, process.stderr].map(isTaken));
  process.off('beforeExit', reportStandstill);
  // When Node exits on its own, it removes the signal handlers first: a late Ctrl-C would then replace the exit code.
  process.once('beforeExit', () => process.exit());
  setTimeout(() => process.exit(), GRACE_MS).unref();
}

/** Resolves when a reader has taken all that was written. */
function isTaken(stream: NodeJS.WriteStream): Promise<void> {
  if (stream.writableLength === 0) return Promise.resolve();
  return new Promise((resolve) => stream.write('', () => resolve()));
}
