/** Runs a benchmark's script in private namespaces, where it can start hosts (hosts.ts). */
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { inNamespaces } from '../../test/etcd/namespaces.ts';
import { minimalEnvironment } from '../../test/harness/minimal-environment.ts';

/** The programs that the hosts need. */
export const HOST_PROGRAMS: readonly string[] = ['etcd', 'ip', 'nsenter', 'unshare'];

/** Passes `run` and a temporary `directory` to the script as JSON, and returns its output. */
export async function runIsolated(script: string, run: object): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'hosts-'));
  const [program, ...args] = inNamespaces([process.execPath, script, JSON.stringify({ ...run, directory })]);
  // The members must not use a proxy from the environment, and only root may take iptables' default lock.
  const env = minimalEnvironment({ XTABLES_LOCKFILE: join(directory, 'xtables.lock') });
  try {
    return (await promisify(execFile)(program, args, { env })).stdout;
  } finally {
    await rm(directory, { recursive: true, maxRetries: 20 });
  }
}
