/** Starts Quorate or etcd members as local processes, and presents them as a `RunningCluster`. */
import type { MemberSpec } from '../../test/harness/member-commands.ts';
import { type Launch, type Member, makeClusterDirectory, ProcessCluster } from '../../test/harness/process-cluster.ts';
import { leaderOf, type MemberProcess, type RunningCluster, type StartOptions } from './member-process.ts';

export type Program = {
  readonly launch: Launch;
  /** Keeps the members' output off the terminal. */
  readonly logsToFiles?: boolean;
  /** Registers a new member with the cluster before it starts, if the system requires that. */
  readonly register?: (cluster: RunningCluster, member: MemberSpec) => Promise<void>;
};

export async function startMembers(
  { launch, logsToFiles = false, register }: Program,
  { size = 3, roundTripMs, tls }: StartOptions,
): Promise<RunningCluster> {
  const peerDelayMs = roundTripMs === undefined ? undefined : roundTripMs / 2;
  const processes = new ProcessCluster(await makeClusterDirectory(), { peerDelayMs, logsToFiles, tls });
  const viewOf = (member: Member): MemberProcess => ({
    endpoint: `127.0.0.1:${member.port}`,
    dataDirectory: member.directory,
    tls: tls ?? null,
    process: () => member.process,
    restart: () => processes.restart(member),
  });
  try {
    await processes.bootstrap(size, launch);
    const members = processes.members.map(viewOf);
    const cluster: RunningCluster = {
      members,
      add: async () => {
        const spec = await processes.allocate();
        await register?.(cluster, spec);
        members.push(viewOf(processes.start(spec, launch(spec, processes.members.slice(0, size)))));
        return members.at(-1)!;
      },
      stop: () => processes.remove(),
    };
    await leaderOf(cluster);
    return cluster;
  } catch (error) {
    await processes.remove();
    throw error;
  }
}
