/** Three members, each in its own network namespace on one bridge. Use it only inside `inNamespaces`, which cleans up. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

const NUMBERS = [1, 2, 3];
const SUBNET = '198.51.100';
const CLIENT_PORT = 2379;
export const PEER_PORT = 2380;
const LOG_TAIL_LENGTH = 2000;
const REQUEST_TIMEOUT_MS = 3000;

export class Host {
  readonly address: string;
  member: ChildProcess;
  /** The end of the member's log. */
  logTail = '';
  readonly #namespace: string;
  readonly #command: readonly string[];

  constructor(number: number, namespacePid: number, server: readonly string[], directory: string) {
    this.address = `${SUBNET}.${number}`;
    this.#namespace = `--net=/proc/${namespacePid}/ns/net`;
    const [clientUrl, peerUrl] = [CLIENT_PORT, PEER_PORT].map((port) => `http://${this.address}:${port}`);
    this.#command = [
      ...server,
      `--name=m${number}`,
      `--data-dir=${join(directory, `m${number}`)}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${NUMBERS.map((other) => `m${other}=http://${SUBNET}.${other}:${PEER_PORT}`).join(',')}`,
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
  async call<Response extends object>(path: string, request: object = {}): Promise<Response | null> {
    try {
      const options = {
        method: 'POST',
        body: JSON.stringify(request),
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      };
      const response = await fetch(`http://${this.address}:${CLIENT_PORT}/v3/${path}`, options);
      const body = (await response.json()) as Response;
      return response.ok ? body : null;
    } catch {
      return null;
    }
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

/** @param server a command that accepts etcd's flags */
export async function startHosts(server: readonly string[], directory: string): Promise<Host[]> {
  const ip = (command: string): void => void execFileSync('ip', command.split(' '));
  ip('link add name lan up type bridge');
  ip(`address add ${SUBNET}.254/24 dev lan`);
  const hosts: Host[] = [];
  for (const number of NUMBERS) {
    // This process keeps the namespace while its member restarts.
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo ready; exec sleep infinity']);
    await once(holder.stdout, 'data');
    ip(`link add name port${number} type veth peer name eth0 netns ${holder.pid}`);
    ip(`link set port${number} master lan up`);
    hosts.push(new Host(number, holder.pid!, server, directory));
  }
  return hosts;
}
