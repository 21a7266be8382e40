/** Forwards pod ports, because pod addresses are not reachable from this machine. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';
import { endProcess } from '../harness/end-process.ts';
import type { Kubectl } from './kubectl.ts';

/** Forwards a loopback port to the pod until the test or the pod ends. */
export async function forwardPort(
  t: TestContext,
  { context, namespace }: Kubectl,
  pod: string,
  port: number,
): Promise<number> {
  const where = ['--context', context, '--namespace', namespace];
  const child = spawn('kubectl', [...where, 'port-forward', pod, `:${port}`, '--address', '127.0.0.1'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => endProcess(child));
  return new Promise((resolve, reject) => {
    // Keep reading the output, because kubectl writes a line for each connection.
    createInterface({ input: child.stdout }).on('line', (line) => {
      const local = /^Forwarding from 127\.0\.0\.1:(\d+)/.exec(line)?.[1];
      if (local !== undefined) resolve(Number(local));
    });
    child.once('exit', (code) => reject(new Error(`kubectl port-forward to ${pod} ended with ${code}`)));
  });
}
