/** The addresses and command lines of the machines of one history. */
import { HISTORIES, type History, type Machine } from './state.ts';

/** Below the range of ephemeral ports. */
const PORTS = { unreachable: 12370, client: 12379, peer: 12380, metrics: 12381 } as const;

export const CLUSTER_TOKEN = 'cluster';

/** etcd stores the peer URLs with its data, so all states of a history use the same addresses, one at a time. */
export class Site {
  readonly history: History;
  readonly #prefix: string;

  /** @param network the second byte of the loopback addresses */
  constructor(history: History, network: number) {
    this.history = history;
    this.#prefix = `127.${network}.${Object.keys(HISTORIES).indexOf(history)}`;
  }

  url(number: number, port: keyof typeof PORTS): string {
    return `http://${this.#prefix}.${number}:${PORTS[port]}`;
  }

  /** The URL on which the member listens for peers. */
  peerUrl({ number, hasMoved }: Machine): string {
    return this.url(hasMoved ? 100 + number : number, 'peer');
  }

  /** The flags that etcd shares with `etcdutl snapshot restore`. */
  identityFlags(machine: Machine, listed: readonly Machine[], token: string): string[] {
    const entries = listed.flatMap((one) => this.#advertisedUrls(one).map((url) => `m${one.number}=${url}`));
    return [
      `--name=m${machine.number}`,
      `--initial-advertise-peer-urls=${this.#advertisedUrls(machine).join(',')}`,
      `--initial-cluster=${entries.join(',')}`,
      `--initial-cluster-token=${token}`,
    ];
  }

  /** All flags except the directories. */
  serverFlags(machine: Machine, listed: readonly Machine[], token: string): string[] {
    const { number, clusterState, forcesNewCluster } = machine;
    return [
      ...this.identityFlags(machine, listed, token),
      `--initial-cluster-state=${clusterState}`,
      `--listen-peer-urls=${this.peerUrl(machine)}`,
      `--listen-client-urls=${this.url(number, 'client')}`,
      `--advertise-client-urls=${this.url(number, 'client')}`,
      `--listen-metrics-urls=${this.url(number, 'metrics')}`,
      ...(forcesNewCluster ? ['--force-new-cluster'] : []),
    ];
  }

  /** Calls the JSON gateway. */
  async call<Response>(number: number, method: string, request: object): Promise<Response> {
    const response = await fetch(`${this.url(number, 'client')}/v3/${method}`, {
      method: 'POST',
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(10_000),
    });
    if (!response.ok) throw new Error(`${method} on m${number}: ${await response.text()}`);
    return (await response.json()) as Response;
  }

  async put(number: number, key: string, value: string): Promise<void> {
    await this.call(number, 'kv/put', { key: btoa(key), value: btoa(value) });
  }

  /** Returns one line for each key with the prefix, which ends in a slash. */
  async list(number: number, prefix: string, serializable: boolean): Promise<string[]> {
    type Pair = { key: string; value: string; create_revision: string; mod_revision: string };
    const request = { key: btoa(prefix), range_end: btoa(prefix.replace(/\/$/, '0')), serializable };
    const { kvs = [] } = await this.call<{ kvs?: Pair[] }>(number, 'kv/range', request);
    return kvs.map((pair) => `${atob(pair.key)}=${atob(pair.value)}@${pair.create_revision}-${pair.mod_revision}`);
  }

  #advertisedUrls(machine: Machine): string[] {
    return [...(this.history === 'SecondUrl' ? [this.url(machine.number, 'unreachable')] : []), this.peerUrl(machine)];
  }
}
