/** `npm run bench -- idle`: measures the memory of idle members, and the duration of `quorate get`. */

import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { minimalEnvironment } from '../test/harness/minimal-environment.ts';
import { quorate } from './etcd/quorate.ts';
import { killAndRestart, residentMiB } from './large/members.ts';
import { shippedProgram } from './program.ts';

const GETS = 21;

export type IdleCosts = {
  /** The resident memory of the largest member, in the process that bootstrapped the cluster. */
  readonly bootstrappedMiB: number;
  readonly restartedMiB: number;
  readonly getTimesMs: readonly number[];
};

export async function measureIdle(idleMs: number): Promise<IdleCosts> {
  const cluster = await quorate.start();
  try {
    const { members } = cluster;
    const timeCommand = (...args: readonly string[]): number => {
      const startedMs = performance.now();
      // Variables such as NODE_EXTRA_CA_CERTS slow down Node's startup.
      execFileSync(process.execPath, [shippedProgram(), ...args, `--endpoints=http://${members[0]!.endpoint}`], {
        env: minimalEnvironment(),
      });
      return performance.now() - startedMs;
    };
    timeCommand('put', 'greeting', 'hello');
    await sleep(idleMs);
    const bootstrappedMiB = residentMiB(members);
    for (const member of members) await killAndRestart(cluster, member);
    await sleep(idleMs);
    const restartedMiB = residentMiB(members);
    const getTimesMs = Array.from({ length: GETS }, () => timeCommand('get', 'greeting'));
    return { bootstrappedMiB, restartedMiB, getTimesMs };
  } finally {
    await cluster.stop();
  }
}
