/** Compares what clients of Quorate and etcd get while one of three members has a fault that never ends. */

import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { InvalidArgumentError } from 'commander';
import { inNamespaces } from '../../test/etcd/namespaces.ts';
import { minimalEnvironment } from '../../test/harness/minimal-environment.ts';
import { etcdVersion } from '../etcd/version.ts';
import { markdownTable } from '../markdown-table.ts';
import { shippedProgram } from '../program.ts';
import { FAULTS } from './faults.ts';
import type { Run } from './run.ts';

export function parseFaults(text: string): string[] {
  const names = text.split(',');
  if (names.every((name) => Object.hasOwn(FAULTS, name))) return names;
  throw new InvalidArgumentError(`The faults are ${Object.keys(FAULTS).join(', ')}.`);
}

export function findMissingPrograms(): string[] {
  const programs = ['etcd', 'ip', 'iptables', 'nsenter', 'strace', 'unshare'];
  return programs.filter((program) => spawnSync(program, ['--version']).error !== undefined);
}

export async function measureFaults(
  durationMs: number,
  faults: readonly string[] = Object.keys(FAULTS),
): Promise<void> {
  const servers = [[process.execPath, shippedProgram(), 'etcd'], ['etcd']];
  const rows: string[][] = [];
  for (const fault of faults) {
    // The load is light, so the four clusters of a row run at once, and meet the same noise from the machine.
    const runs = (['leader', 'follower'] as const).flatMap((role) =>
      servers.map((server) => measureShare({ server, role, fault, durationMs })),
    );
    const cells = (await Promise.all(runs)).map((share) => `${Math.round(100 * share)}%`);
    console.error(`${fault}: ${cells.join(', ')}`);
    rows.push([`\`${fault}\`: ${FAULTS[fault]!.description}`, ...cells]);
  }
  console.log(`Share of the clients' rate in the last ${durationMs / 2000} s, beside etcd ${etcdVersion()}:\n`);
  console.log(markdownTable(['Fault', 'On the leader: Quorate', 'etcd', 'On a follower: Quorate', 'etcd'], rows));
}

async function measureShare(run: Omit<Run, 'directory'>): Promise<number> {
  const directory = await mkdtemp(join(tmpdir(), 'faults-'));
  const script = join(import.meta.dirname, 'run.ts');
  const [program, ...args] = inNamespaces([process.execPath, script, JSON.stringify({ ...run, directory })]);
  // The members must not use a proxy from the environment, and only root may take iptables' default lock.
  const env = minimalEnvironment({ XTABLES_LOCKFILE: join(directory, 'xtables.lock') });
  try {
    return Number((await promisify(execFile)(program, args, { env })).stdout);
  } finally {
    await rm(directory, { recursive: true, maxRetries: 20 });
  }
}
