/** Ends a child process, and waits until it is gone. */
import type { ChildProcess } from 'node:child_process';

/** Ends a process; does nothing to one that has ended, by itself or by a signal. */
export async function endProcess(child: ChildProcess, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = new Promise((resolve) => child.once('exit', resolve));
  child.kill(signal);
  await exited;
}
