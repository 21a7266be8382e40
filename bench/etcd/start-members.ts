/** Starts members on this machine, on ports and in folders of their own, and takes all of it away again. */
import type { ChildProcess } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endProcess } from '../../test/harness/end-process.ts';
import { freePorts } from '../../test/harness/free-ports.ts';
import { type DelayLine, openDelayLine } from './delay-line.ts';
import { leaderOf, type MemberProcess, type RunningCluster, type StartOptions } from './member-process.ts';

const SIZE = 3;

/** Where a member is; its addresses are `host:port`. */
export type Place = {
  readonly name: string;
  readonly directory: string;
  readonly client: string;
  readonly peer: string;
  /** Where the other members reach it. */
  readonly advertisedPeer: string;
};

export type Program = {
  /**
   * Starts the process of the member at `place`.
   * @param founders the members that form the cluster; one that is not among them joins it
   */
  readonly launch: (place: Place, founders: readonly Place[], options: StartOptions) => ChildProcess;
  /** Tells the running members of one that is about to join. */
  readonly announce: (cluster: RunningCluster, place: Place, options: StartOptions) => Promise<void>;
};

export async function startMembers(program: Program, options: StartOptions): Promise<RunningCluster> {
  const directory = await mkdtemp(join(tmpdir(), 'members-'));
  const lines: DelayLine[] = [];
  const freePlace = async (n: number): Promise<Place> => {
    const port = await freePorts(3);
    const { roundTripMs } = options;
    if (roundTripMs !== undefined) lines.push(await openDelayLine(port + 2, port + 1, roundTripMs / 2));
    const name = `m${n + 1}`;
    const [client, peer, line] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`, `127.0.0.1:${port + 2}`];
    return {
      name,
      directory: join(directory, name),
      client,
      peer,
      advertisedPeer: roundTripMs === undefined ? peer : line,
    };
  };
  const founders: Place[] = [];
  for (let n = 0; n < SIZE; n++) founders.push(await freePlace(n));
  const start = (place: Place): MemberProcess => {
    let process = program.launch(place, founders, options);
    return {
      endpoint: place.client,
      caPath: options.tls?.caPath ?? null,
      process: () => process,
      restart: () => {
        process = program.launch(place, founders, options);
      },
    };
  };
  const members = founders.map(start);
  const cluster: RunningCluster = {
    members,
    add: async () => {
      const place = await freePlace(members.length);
      await program.announce(cluster, place, options);
      members.push(start(place));
      return members.at(-1)!;
    },
    stop: async () => {
      await Promise.all(members.map((member) => endProcess(member.process())));
      for (const line of lines) line.close();
      await rm(directory, { recursive: true, force: true });
    },
  };
  try {
    await leaderOf(cluster);
  } catch (error) {
    await cluster.stop();
    throw error;
  }
  return cluster;
}
