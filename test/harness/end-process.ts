/** Ends a child process, and waits until it is gone. */
import type { ChildProcess } from 'node:child_process';

/** Sends the signal and waits for the exit. Does nothing if the process has already exited. */
export async function endProcess(child: ChildProcess, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = new Promise((resolve) => child.once('exit', resolve));
  child.kill(signal);
  await exited;
}
