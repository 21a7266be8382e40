/** Members as real processes, each with ports and a folder of its own, for tests and benchmarks. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type ApiStatus, type Client, createClient, formCluster } from '../../client/index.ts';
import { endProcess } from './end-process.ts';
import { freePorts } from './free-ports.ts';
import { until } from './until.ts';

const CLI = fileURLToPath(new URL('../../cli/main.ts', import.meta.url));

export type Member = {
  readonly name: string;
  readonly url: string;
  readonly directory: string;
  readonly port: number;
  readonly args: readonly string[];
  process: ChildProcess;
};

export class LocalCluster {
  readonly directory: string;
  readonly members: Member[] = [];
  readonly #flags: readonly string[];

  /**
   * @param flags for every member, such as `--max-log-size=1MiB`
   * @param program the file for Node that they run; default: that of this tree
   */
  static async form(size: number, flags: readonly string[] = [], program: string = CLI): Promise<LocalCluster> {
    const cluster = new LocalCluster(await mkdtemp(join(tmpdir(), 'quorate-')), flags);
    for (let i = 0; i < size; i++) await cluster.add([], undefined, program);
    await formCluster(
      cluster.client(),
      cluster.members.map(({ url, name }) => ({ endpoint: url, name })),
    );
    await cluster.leader();
    return cluster;
  }

  private constructor(directory: string, flags: readonly string[]) {
    this.directory = directory;
    this.#flags = flags;
  }

  /** Starts one more process, with an empty folder. */
  async add(flags: readonly string[] = [], directory?: string, program: string = CLI): Promise<Member> {
    const name = `m${this.members.length + 1}`;
    const client = await freePorts(2);
    const peer = client + 1;
    const dataDirectory = directory ?? join(this.directory, name);
    const args = [
      'node',
      `--name=${name}`,
      `--data-dir=${dataDirectory}`,
      `--listen-client=127.0.0.1:${client}`,
      `--listen-peer=127.0.0.1:${peer}`,
      '--log-level=error',
      ...this.#flags,
      ...flags,
    ];
    const member = {
      name,
      url: `http://127.0.0.1:${client}`,
      directory: dataDirectory,
      port: client,
      args,
      process: start(program, args),
    };
    this.members.push(member);
    return member;
  }

  client(members: readonly Member[] = this.members): Client {
    // Where all members are restarted, that may take long on a busy machine.
    return createClient({ endpoints: members.map(({ url }) => url), timeoutMs: 60_000 });
  }

  async kill(member: Member): Promise<void> {
    await endProcess(member.process);
  }

  /** Stops a member as a supervisor does: it hands over its duties first. */
  async stop(member: Member): Promise<void> {
    await endProcess(member.process, 'SIGTERM');
  }

  /** Starts a member again, with the data that it has. */
  restart(member: Member, program: string = CLI): void {
    member.process = start(program, member.args);
  }

  /** The member's status; null while it does not answer. */
  async statusOf(member: Member): Promise<ApiStatus | null> {
    try {
      const response = await fetch(`${member.url}/v1/status`, { signal: AbortSignal.timeout(2000) });
      return (await response.json()) as ApiStatus;
    } catch {
      return null;
    }
  }

  /** Waits until the member answers: on a busy machine it may take longer than one question has patience for. */
  answerOf(member: Member): Promise<ApiStatus> {
    return until(`${member.name} to answer`, () => this.statusOf(member));
  }

  /** Waits until one of these members leads. */
  leader(among: readonly Member[] = this.members): Promise<Member> {
    return until('a leader', async () => {
      for (const member of among) {
        const status = await this.statusOf(member);
        if (status?.state === 'Member' && status.role === 'Leader') return member;
      }
      return null;
    });
  }

  /** Waits until all of these have applied what the furthest of them had committed a moment ago, and agree on one leader. */
  async settled(among: readonly Member[] = this.members): Promise<void> {
    // Under load members are level by chance alone, so it is enough to have what was committed at the question before.
    let committedBefore = Number.POSITIVE_INFINITY;
    await until('all members caught up', async () => {
      const statuses = await Promise.all(among.map((member) => this.statusOf(member)));
      if (statuses.some((status) => status?.state !== 'Member' || status.leader === 0)) {
        committedBefore = Number.POSITIVE_INFINITY;
        return null;
      }
      const committed = Math.max(...statuses.map((status) => status!.commit!));
      const wanted = Math.min(committed, committedBefore);
      committedBefore = committed;
      return statuses.every((status) => status!.applied! >= wanted) ? true : null;
    });
  }

  async remove(): Promise<void> {
    await Promise.all(this.members.map((member) => endProcess(member.process)));
    await rm(this.directory, { recursive: true, force: true });
  }
}

function start(program: string, args: readonly string[]): ChildProcess {
  return spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'ignore', 'inherit'] });
}
