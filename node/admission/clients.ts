/** The connected clients, and the limit on their number. */
import type { Clock } from '../runtime/clock.ts';
import { Client, Host } from './client.ts';

export type ClientSocket = {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly destroyed: boolean;
  /** Node's link from a TLS socket to its TCP socket. Both are the same client. */
  readonly _parent?: ClientSocket | null;
  destroy(): unknown;
  once(event: 'close', listener: () => void): unknown;
};

export class Clients implements Iterable<Client> {
  /** Stands for the member itself, in work that no client has requested. */
  readonly internal: Client = new Client(0, 'internal', new Host('internal'), 0, () => {});
  readonly maxConnections: number;
  /** The number of connections that were closed because of the limit. */
  evictedCount = 0;
  readonly #clock: Clock;
  readonly #bySocket = new WeakMap<ClientSocket, Client>();
  readonly #byId = new Map<number, Client>();
  readonly #hosts = new Map<string, Host>();
  #lastId = 0;

  constructor(clock: Clock, maxConnections: number) {
    this.#clock = clock;
    this.maxConnections = maxConnections;
  }

  get size(): number {
    return this.#byId.size;
  }

  [Symbol.iterator](): Iterator<Client> {
    return this.#byId.values();
  }

  get(id: number): Client | undefined {
    return this.#byId.get(id);
  }

  /** Returns a socket's client. The first call registers it, which disconnects a client if there are too many. */
  of(socket: ClientSocket): Client {
    const transport = socket._parent ?? socket;
    return this.#bySocket.get(transport) ?? this.#add(transport);
  }

  #add(socket: ClientSocket): Client {
    const ip = socket.remoteAddress?.replace(/^::ffff:/, '') ?? 'local';
    const port = socket.remotePort === undefined ? '' : `:${socket.remotePort}`;
    const address = `${ip.includes(':') ? `[${ip}]` : ip}${port}`;
    const host = this.#hosts.get(ip) ?? new Host(ip);
    const client = new Client(++this.#lastId, address, host, this.#clock.nowMs(), () => {
      this.#remove(client);
      socket.destroy();
    });
    this.#bySocket.set(socket, client);
    if (socket.destroyed) return client;
    this.#hosts.set(ip, host);
    this.#byId.set(client.id, client);
    host.clients.add(client);
    socket.once('close', () => this.#remove(client));
    if (this.size > this.maxConnections) {
      this.evictedCount += 1;
      leastNeeded(this.#hosts.values(), client).disconnect();
    }
    return client;
  }

  #remove(client: Client): void {
    if (!this.#byId.delete(client.id)) return;
    const { host } = client;
    host.clients.delete(client);
    if (host.clients.size === 0) this.#hosts.delete(host.address);
  }
}

/**
 * Chooses the connection to close: from the host with the most connections, the one that has been idle longest.
 * Refusing the new connection instead would let a connection leak lock out probes and administrators. If none is idle,
 * the latest of the others is closed, so that a leak does not displace the streams of established clients.
 */
function leastNeeded(hosts: Iterable<Host>, connecting: Client): Client {
  let largest = connecting.host;
  for (const host of hosts) if (host.clients.size > largest.clients.size) largest = host;
  const others = [...largest.clients].filter((client) => client !== connecting);
  const idle = others.filter((client) => client.requestCount === 0);
  if (idle.length === 0) return others.at(-1) ?? connecting;
  return idle.reduce((chosen, client) => (client.lastActiveMs < chosen.lastActiveMs ? client : chosen));
}
