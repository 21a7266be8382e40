/** A Quorate cluster with default settings: it syncs every write. */
import { basename } from 'node:path';
import { etcdCommand, quorateCommand } from '../../test/harness/member-commands.ts';
import type { Launch } from '../../test/harness/process-cluster.ts';
import { installTemporaryProgram } from '../../tools/package/install-program.ts';
import { lastRelease } from '../../tools/release/releases.ts';
import { lastReleaseProgram, shippedProgram } from '../program.ts';
import { ETCD_FLAGS } from './etcd.ts';
import { reportHandovers } from './handovers.ts';
import type { RunningCluster, StartOptions, System } from './member-process.ts';
import { startMembers } from './start-members.ts';

/** The load has no client certificate. This is a variable, because the flag of 0.13.0 takes no value. */
const ADMIT_ANONYMOUS = 'QUORATE_CLIENT_TLS_REQUIRE_CLIENT_CERT=false';

export const quorate: System = {
  name: 'Quorate',
  start: (options = {}) => startQuorate(shippedProgram(), options),
};

export const releasedQuorate: System = {
  name: `release ${lastRelease.version}`,
  start: async (options = {}) => startQuorate(await lastReleaseProgram(), options),
};

/** The program of another checkout, whose packages are installed. */
export function checkedOutQuorate(directory: string): System {
  let program: string | undefined;
  return {
    name: basename(directory),
    start: (options = {}) => {
      program ??= installTemporaryProgram(directory);
      return startQuorate(program, options);
    },
  };
}

async function startQuorate(program: string, options: StartOptions): Promise<RunningCluster> {
  const heapFlags = options.heapMiB === undefined ? [] : [`--max-old-space-size=${options.heapMiB}`];
  const nodeFlags = [...heapFlags, ...(options.nodeFlags ?? [])];
  const variables = options.cacheMiB === undefined ? [] : [`QUORATE_CACHE_SIZE=${options.cacheMiB}MiB`];
  const launch: Launch = (member, initialMembers) => {
    if (options.usesEtcdFlags)
      return [
        'env',
        ...variables,
        process.execPath,
        ...nodeFlags,
        program,
        ...etcdCommand(member, initialMembers, ETCD_FLAGS),
      ];
    const command = quorateCommand(member, { program, initialMembers, nodeFlags, flags: ['--log-level=error'] });
    return ['env', ...variables, ...(member.tls === null ? [] : [ADMIT_ANONYMOUS]), ...command];
  };
  const cluster = await startMembers({ launch }, options);
  const stop = async (): Promise<void> => {
    try {
      await reportHandovers(cluster);
    } finally {
      await cluster.stop();
    }
  };
  return { ...cluster, stop };
}
