/** Forwards ports of pods, which this machine cannot reach by their addresses. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';
import { endProcess } from '../harness/end-process.ts';
import type { Kubectl } from './kubectl.ts';

/** A port on loopback that leads to the pod's, as long as both test and pod run. */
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
    // The output is read to its end, because kubectl writes a line for each connection.
    createInterface({ input: child.stdout }).on('line', (line) => {
      const local = /^Forwarding from 127\.0\.0\.1:(\d+)/.exec(line)?.[1];
      if (local !== undefined) resolve(Number(local));
    });
    child.once('exit', (code) => reject(new Error(`kubectl port-forward to ${pod} ended with ${code}`)));
  });
}
