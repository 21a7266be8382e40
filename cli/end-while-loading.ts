/**
 * Lets SIGTERM end a program during startup. As PID 1 in a container, the process receives only signals that it
 * handles, and would otherwise run until its grace period ends.
 */

/**
 * @param load a function that loads and returns the main function, which must install its own SIGTERM handler before
 * its first await
 */
export async function endWhileLoading<T>(load: () => Promise<() => Promise<T>>): Promise<T> {
  const end = (): never => process.exit(0);
  process.once('SIGTERM', end);
  const run = await load();
  const running = run();
  // Remove this handler only after the main function has installed its own. Otherwise a signal that arrived while the
  // last module was being evaluated would be lost.
  process.off('SIGTERM', end);
  return running;
}
