/** Three members, each in its own network namespace on one bridge. Use it only inside `inNamespaces`, which cleans up. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { until } from '../../test/harness/until.ts';

const NUMBERS = [1, 2, 3];
const SUBNET = '198.51.100';
export const BRIDGE_ADDRESS: string = `${SUBNET}.254`;
const CLIENT_PORT = 2379;
export const PEER_PORT = 2380;
const LOG_TAIL_LENGTH = 2000;
const REQUEST_TIMEOUT_MS = 3000;

/** On a busy machine, three Node processes can take more than a minute to start. */
const START_TIMEOUT_MS = 5 * 60_000;

/** The gateway omits `leader` if the member knows none. */
export type Status = {
  readonly leader?: string;
  readonly raftTerm: string;
  readonly header: { readonly member_id: string };
};

export class Host {
  readonly address: string;
  readonly clientUrl: string;
  /** The bridge's interface toward this host. */
  readonly bridgePort: string;
  member: ChildProcess;
  /** The end of the member's log. */
  logTail = '';
  readonly #namespace: string;
  readonly #command: readonly string[];

  constructor(
    number: number,
    namespacePid: number,
    server: readonly string[],
    directory: string,
    peerUrls: readonly string[],
  ) {
    this.address = `${SUBNET}.${number}`;
    this.#namespace = `--net=/proc/${namespacePid}/ns/net`;
    this.clientUrl = `http://${this.address}:${CLIENT_PORT}`;
    this.bridgePort = `port${number}`;
    this.#command = [
      ...server,
      `--name=m${number}`,
      `--data-dir=${join(directory, `m${number}`)}`,
      `--listen-client-urls=${this.clientUrl}`,
      `--advertise-client-urls=${this.clientUrl}`,
      `--listen-peer-urls=http://${this.address}:${PEER_PORT}`,
      `--initial-advertise-peer-urls=${peerUrls[number - 1]}`,
      `--initial-cluster=${peerUrls.map((url, at) => `m${at + 1}=${url}`).join(',')}`,
    ];
    for (const step of ['link set lo up', `address add ${this.address}/24 dev eth0`, 'link set eth0 up'])
      this.run(`ip ${step}`);
    this.member = this.#spawn();
  }

  run(command: string): void {
    execFileSync('nsenter', [this.#namespace, ...command.split(' ')]);
  }

  async crashAndRestart(): Promise<void> {
    if (this.member.kill('SIGKILL')) await once(this.member, 'exit');
    this.member = this.#spawn();
  }

  /** Calls etcd's JSON gateway. Returns null after an error or a timeout. */
  async call<Response extends object>(
    path: string,
    request: object = {},
    timeoutMs: number = REQUEST_TIMEOUT_MS,
  ): Promise<Response | null> {
    try {
      const options = {
        method: 'POST',
        body: JSON.stringify(request),
        signal: AbortSignal.timeout(timeoutMs),
      };
      const response = await fetch(`${this.clientUrl}/v3/${path}`, options);
      const body = (await response.json()) as Response;
      return response.ok ? body : null;
    } catch {
      return null;
    }
  }

  readStatus(): Promise<Status | null> {
    return this.call<Status>('maintenance/status');
  }

  #spawn(): ChildProcess {
    const member = spawn('nsenter', [this.#namespace, ...this.#command]);
    for (const output of [member.stdout, member.stderr]) {
      output.on('data', (chunk: Buffer) => {
        this.logTail = (this.logTail + chunk.toString()).slice(-LOG_TAIL_LENGTH);
      });
    }
    return member;
  }
}

/**
 * Resolves when all members serve.
 * @param server a command that accepts etcd's flags
 * @param advertise returns the address and port at which peers reach a host
 */
export async function startHosts(
  server: readonly string[],
  directory: string,
  advertise = (address: string): string => `${address}:${PEER_PORT}`,
): Promise<Host[]> {
  const ip = (command: string): void => void execFileSync('ip', command.split(' '));
  ip('link add name lan up type bridge');
  ip(`address add ${BRIDGE_ADDRESS}/24 dev lan`);
  const peerUrls = NUMBERS.map((number) => `http://${advertise(`${SUBNET}.${number}`)}`);
  const hosts: Host[] = [];
  for (const number of NUMBERS) {
    // This process keeps the namespace while its member restarts.
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo ready; exec sleep infinity']);
    await once(holder.stdout, 'data');
    ip(`link add name port${number} type veth peer name eth0 netns ${holder.pid}`);
    ip(`link set port${number} master lan up`);
    hosts.push(new Host(number, holder.pid!, server, directory, peerUrls));
  }
  for (const host of hosts) {
    const options = { timeoutMs: START_TIMEOUT_MS, describeState: async () => host.logTail };
    await until(`${server.join(' ')} to serve`, () => host.call('kv/put', { key: btoa('key') }), options);
  }
  return hosts;
}

export function findLeader(hosts: readonly Host[]): Promise<Host> {
  return until('a leader', async () => {
    const statuses = await Promise.all(hosts.map((host) => host.readStatus()));
    return hosts[statuses.findIndex((status) => status !== null && status.leader === status.header.member_id)];
  });
}
