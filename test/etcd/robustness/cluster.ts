/** Three members of a store, as processes that a fault may kill, pause, cut off and start again. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { endProcess } from '../../harness/end-process.ts';
import { freePorts } from '../../harness/free-ports.ts';
import { Relay } from '../../harness/tcp-relay.ts';
import { until } from '../../harness/until.ts';

const SIZE = 3;
/** On a machine with much else to do, three members may take more than a minute to start, and clients get on slowly. */
export const PATIENCE_MS: number = 10 * 60_000;

/** Where a member is; all ports are on 127.0.0.1. */
export type Place = {
  readonly name: string;
  readonly directory: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** Where the other members reach it: the port of its relay. */
  readonly advertisedPort: number;
};

/** The program first, then its arguments. */
export type CommandLine = readonly [string, ...string[]];

/** How a store starts a member; `founders` are all members of the new cluster. */
export type Launch = (place: Place, founders: readonly Place[]) => CommandLine;

export type Member = Place & {
  readonly url: string;
  readonly relay: Relay;
  /** A fault may change it before it starts the member again. */
  commandLine: CommandLine;
  process: ChildProcess;
};

/** What a member says of itself, in etcd's words, which both stores speak. */
type Status = { readonly id: string; readonly leader: string; readonly revision: number };

export class Cluster {
  readonly members: readonly Member[];
  readonly #directory: string;

  /** @param directory for the members' data and what they print; whoever gives it removes it */
  static async start(launch: Launch, directory: string): Promise<Cluster> {
    const founders: Place[] = [];
    for (let n = 1; n <= SIZE; n++) {
      const port = await freePorts(3);
      const ports = { clientPort: port, peerPort: port + 1, advertisedPort: port + 2 };
      founders.push({ name: `m${n}`, directory: join(directory, `m${n}`), ...ports });
    }
    const relays = await Promise.all(founders.map((place) => Relay.open(place.advertisedPort, place.peerPort)));
    const members = founders.map((place, n): Member => {
      const commandLine = launch(place, founders);
      const url = `http://127.0.0.1:${place.clientPort}`;
      return { ...place, url, relay: relays[n]!, commandLine, process: run(commandLine, directory, place.name) };
    });
    const cluster = new Cluster(members, directory);
    try {
      await cluster.settled();
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  private constructor(members: readonly Member[], directory: string) {
    this.members = members;
    this.#directory = directory;
  }

  get urls(): string[] {
    return this.members.map(({ url }) => url);
  }

  async kill(member: Member): Promise<void> {
    await endProcess(member.process);
  }

  /** Stops a member as a supervisor does: it hands over its duties first. */
  async stopCleanly(member: Member): Promise<void> {
    await endProcess(member.process, 'SIGTERM');
  }

  /** Starts a member that has ended, with the data that it has. */
  restart(member: Member): void {
    member.process = run(member.commandLine, this.#directory, member.name);
  }

  /** Waits until one of these leads. */
  leader(among: readonly Member[] = this.members): Promise<Member> {
    const ask = async (): Promise<Member | null> => {
      for (const member of among) {
        const status = await statusOf(member);
        if (status !== null && status.leader === status.id) return member;
      }
      return null;
    };
    return until('a leader', ask, { timeoutMs: PATIENCE_MS });
  }

  async followers(): Promise<Member[]> {
    const leader = await this.leader();
    return this.members.filter((member) => member !== leader);
  }

  /** Waits until these follow one leader, and have all that one of them had when this was called. */
  async settled(among: readonly Member[] = this.members): Promise<void> {
    let furthest = 0;
    const haveCaughtUp = async (): Promise<true | null> => {
      const statuses = await Promise.all(among.map(statusOf));
      const known = statuses.filter((status) => status !== null);
      if (furthest === 0) furthest = Math.max(0, ...known.map(({ revision }) => revision));
      const isWell = ({ leader, revision }: Status): boolean => leader === known[0]!.leader && revision >= furthest;
      return known.length === among.length && known.every(isWell) ? true : null;
    };
    await until('all members to have caught up', haveCaughtUp, { timeoutMs: PATIENCE_MS });
  }

  /** Waits until clients have made this many revisions more. */
  async progress(revisions: number): Promise<void> {
    let wanted = Number.POSITIVE_INFINITY;
    const hasCome = async (): Promise<true | null> => {
      const statuses = await Promise.all(this.members.map(statusOf));
      const furthest = Math.max(0, ...statuses.map((status) => status?.revision ?? 0));
      if (wanted === Number.POSITIVE_INFINITY && furthest > 0) wanted = furthest + revisions;
      return furthest >= wanted ? true : null;
    };
    await until(`${revisions} more revisions`, hasCome, { timeoutMs: PATIENCE_MS });
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => this.kill(member)));
    for (const { relay } of this.members) relay.close();
  }
}

/** Null while the member does not answer, and while it knows no leader. */
async function statusOf({ url }: Member): Promise<Status | null> {
  try {
    const request = { method: 'POST', body: '{}', signal: AbortSignal.timeout(10_000) };
    const response = await fetch(`${url}/v3/maintenance/status`, request);
    const { header, leader } = (await response.json()) as {
      header: { member_id: string; revision: string };
      leader?: string;
    };
    // The gateway leaves out what is 0.
    if (leader === undefined || leader === '0') return null;
    return { id: header.member_id, leader, revision: Number(header.revision) };
  } catch {
    return null;
  }
}

function run([program, ...args]: CommandLine, directory: string, name: string): ChildProcess {
  const output = openSync(join(directory, `${name}.log`), 'a');
  try {
    return spawn(program, args, { stdio: ['ignore', output, output] });
  } finally {
    closeSync(output);
  }
}
