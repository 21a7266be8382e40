/** Runs a command of the CLI against a cluster, and measures it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { minimalEnvironment } from '../test/harness/minimal-environment.ts';
import type { RunningCluster } from './etcd/member-process.ts';
import { shippedProgram } from './program.ts';

/** The peak disappears with the process, and `getrusage` would include the peak of the parent. */
const REPORT_PEAK = `
  import { readFileSync, writeSync } from 'node:fs';
  process.on('exit', () => writeSync(2, /VmHWM.*/.exec(readFileSync('/proc/self/status', 'latin1'))[0]));`;

type Measured = { readonly lastLine: string; readonly seconds: number; readonly peakMiB: number };

export async function runCli({ members }: RunningCluster, args: readonly string[]): Promise<Measured> {
  const hook = `--import=data:text/javascript,${encodeURIComponent(REPORT_PEAK)}`;
  const endpoints = `--endpoints=${members.map(({ endpoint }) => endpoint).join()}`;
  const startedMs = performance.now();
  const child = spawn(process.execPath, [hook, shippedProgram(), ...args, endpoints], {
    env: minimalEnvironment({ TMPDIR: process.env['TMPDIR'] }),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  if (code !== 0) throw new Error(`quorate ${args.join(' ')} failed: ${stderr}`);
  return {
    lastLine: stdout.trimEnd().split('\n').at(-1)!,
    seconds: (performance.now() - startedMs) / 1000,
    peakMiB: Number(/VmHWM:\s+(\d+) kB/.exec(stderr)![1]) / 1024,
  };
}
