/**
 * The cluster launcher of tests and benchmarks. It gives each member ports and a data directory, and starts, stops and
 * removes the processes. The command line decides whether a member is Quorate or etcd: see member-commands.ts.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ContainedErrors } from './contained-errors.ts';
import { endProcess } from './end-process.ts';
import { freePorts } from './free-ports.ts';
import { type CommandLine, loopbackUrl, type MemberSpec, type TlsPaths } from './member-commands.ts';
import { TcpRelay } from './tcp-relay.ts';

export type Member = MemberSpec & {
  /** Change it to restart the member with other flags or another version. */
  commandLine: CommandLine;
  process: ChildProcess;
};

export type Launch = (member: MemberSpec, initialMembers: readonly MemberSpec[]) => CommandLine;

export type ClusterOptions = {
  /** Routes peer connections through one relay per member, with this initial one-way delay. Default: no relays. */
  readonly peerDelayMs?: number | undefined;
  /** Appends each member's output to NAME.log in the cluster's directory. Default: standard error is forwarded. */
  readonly logsToFiles?: boolean;
  readonly tls?: TlsPaths | undefined;
};

export function makeClusterDirectory(): Promise<string> {
  return mkdtemp(join(tmpdir(), 'quorate-'));
}

export class ProcessCluster {
  readonly directory: string;
  readonly members: Member[] = [];
  readonly #options: ClusterOptions;
  readonly #relays = new Map<string, TcpRelay>();
  readonly #containedErrors = new ContainedErrors();
  #allocated = 0;

  /** @param directory an existing directory for the members' data and logs */
  constructor(directory: string, options: ClusterOptions = {}) {
    this.directory = directory;
    this.#options = options;
  }

  get urls(): string[] {
    return this.members.map(({ url }) => url);
  }

  /** Starts the initial members. It does not wait for them to serve. */
  async bootstrap(size: number, launch: Launch): Promise<void> {
    const specs: MemberSpec[] = [];
    while (specs.length < size) specs.push(await this.allocate());
    for (const spec of specs) this.start(spec, launch(spec, specs));
  }

  /** Reserves a name (m1, m2, ...) and ports for one more member. */
  async allocate(dataDirectory?: string): Promise<MemberSpec> {
    const { peerDelayMs, tls = null } = this.#options;
    const name = `m${++this.#allocated}`;
    const port = await freePorts(peerDelayMs === undefined ? 2 : 3);
    const peerPort = port + 1;
    if (peerDelayMs !== undefined) {
      const relay = await TcpRelay.open(peerPort, { port: port + 2 });
      relay.delayMs = peerDelayMs;
      this.#relays.set(name, relay);
    }
    return {
      name,
      directory: dataDirectory ?? join(this.directory, name),
      url: loopbackUrl(port, tls),
      port,
      peerPort,
      advertisedPeerPort: this.#relays.get(name)?.port ?? peerPort,
      tls,
    };
  }

  start(spec: MemberSpec, commandLine: CommandLine): Member {
    const member = { ...spec, commandLine, process: this.#spawn(spec.name, commandLine) };
    this.members.push(member);
    return member;
  }

  /** Starts a stopped member again with its data. */
  restart(member: Member): void {
    member.process = this.#spawn(member.name, member.commandLine);
  }

  /** Sends SIGKILL and waits for the exit. */
  kill(member: Member): Promise<void> {
    return endProcess(member.process);
  }

  /** Sends SIGTERM and waits for the graceful shutdown. */
  stop(member: Member): Promise<void> {
    return endProcess(member.process, 'SIGTERM');
  }

  /** The relay that carries the connections from peers to this member. */
  relayOf({ name }: MemberSpec): TcpRelay {
    const relay = this.#relays.get(name);
    if (relay === undefined) throw new Error(`${name} has no relay: start the cluster with peerDelayMs`);
    return relay;
  }

  /** Returns the errors that members have contained since the last call. Each is a bug. */
  takeContainedErrors(): string[] {
    return this.#containedErrors.take();
  }

  /** Kills all members and closes the relays. Data and logs remain. @throws if a member has contained an error */
  async shutDown(): Promise<void> {
    await Promise.all(this.members.map((member) => this.kill(member)));
    await Promise.all([...this.#relays.values()].map((relay) => relay.close()));
    const errors = this.takeContainedErrors();
    if (errors.length > 0)
      throw new Error(`a member closed a connection after an internal error:\n${errors.join('\n')}`);
  }

  /** Shuts the cluster down and deletes its directory. */
  async remove(): Promise<void> {
    try {
      await this.shutDown();
    } finally {
      await rm(this.directory, { recursive: true, force: true });
    }
  }

  #spawn(name: string, [program, ...args]: CommandLine): ChildProcess {
    if (!this.#options.logsToFiles) {
      const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] });
      this.#containedErrors.watchPipe(child.stderr);
      return child;
    }
    const path = join(this.directory, `${name}.log`);
    this.#containedErrors.watchFile(path);
    const log = openSync(path, 'a');
    try {
      return spawn(program, args, { stdio: ['ignore', log, log] });
    } finally {
      closeSync(log);
    }
  }
}
