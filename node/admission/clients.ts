/**
 * The connected clients, and the limit on their number. A new connection does not reveal whether it is a probe or an
 * administrator, so it is never refused. Above the limit it is a *guest*, which may send requests but open no lasting
 * stream, and which gives way to newer guests.
 */
import type { Clock } from '../../platform/runtime/clock.ts';
import { Client, Host, throwUncaught } from './client.ts';
import { overloaded } from './limit-error.ts';
import type { Limits } from './limits.ts';

export type ClientSocket = {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly destroyed: boolean;
  /** Node's link from a TLS socket to its TCP socket. Both are the same client. */
  readonly _parent?: ClientSocket | null;
  destroy(): unknown;
  once(event: 'close', listener: () => void): unknown;
};

/** Their file descriptors come from the member's own (admission-limits.ts). */
export const MAX_GUESTS = 64;
const IDLE_MS = 5000;
/** A host with no more connections than this is not leaking them. */
const MODEST_CONNECTIONS = 8;

export class Clients implements Iterable<Client> {
  /** Stands for the member itself, in work that no client has requested. */
  readonly internal: Client = new Client(0, 'internal', new Host('internal'), 0, () => {});
  maxConnections: number;
  /** The number of connections that were closed because of the limit. */
  evictedCount = 0;
  /** Reports an error after `Client.contain`. The default fails any test that causes one. */
  onContainedError: (error: unknown, client: Client) => void = throwUncaught;
  readonly #clock: Clock;
  readonly #limits: Limits;
  readonly #guests = new Set<Client>();
  readonly #bySocket = new WeakMap<ClientSocket, Client>();
  readonly #byId = new Map<number, Client>();
  readonly #hosts = new Map<string, Host>();
  #lastId = 0;

  constructor(clock: Clock, maxConnections: number, limits: Limits) {
    this.#limits = limits;
    limits.track('connections', () => ({ used: this.size, limit: this.maxConnections }));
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

  /** Call before a client opens a stream that lasts, such as a watch. @throws LimitError */
  admitStream(client: Client): void {
    // The limit may have grown with the container.
    this.#promoteGuests();
    if (this.#guests.has(client) && !this.#displaceFor(client, true))
      throw this.#limits.record(client, overloaded('connections', this.#fullReason));
  }

  get #fullReason(): string {
    return `it has reached its limit of ${this.maxConnections} connections`;
  }

  #add(socket: ClientSocket): Client {
    const ip = socket.remoteAddress?.replace(/^::ffff:/, '') ?? 'local';
    const port = socket.remotePort === undefined ? '' : `:${socket.remotePort}`;
    const address = `${ip.includes(':') ? `[${ip}]` : ip}${port}`;
    const host = this.#hosts.get(ip) ?? new Host(ip);
    const disconnect = (): void => {
      this.#remove(client);
      socket.destroy();
    };
    const report = (error: unknown): void => this.onContainedError(error, client);
    const client: Client = new Client(++this.#lastId, address, host, this.#clock.nowMs(), disconnect, report);
    this.#bySocket.set(socket, client);
    if (socket.destroyed) return client;
    this.#hosts.set(ip, host);
    this.#byId.set(client.id, client);
    host.clients.add(client);
    socket.once('close', () => this.#remove(client));
    if (this.size - this.#guests.size <= this.maxConnections || this.#displaceFor(client, false)) return client;
    const displaced = this.#guests.size < MAX_GUESTS ? null : chooseGuestToClose([...this.#guests], client.connectedMs);
    this.#guests.add(client);
    if (displaced !== null) this.#evict(displaced);
    return client;
  }

  /**
   * Gives a client the place of a leaked connection of the host that has the most. A host that leaks streams has no idle
   * connections. If it holds most places, its latest quiet connection gives way to a much smaller host's stream.
   */
  #displaceFor(client: Client, needsStream: boolean): boolean {
    let largest = client.host;
    for (const host of this.#hosts.values()) if (host.clients.size > largest.clients.size) largest = host;
    const others = [...largest.clients].filter((other) => other !== client && !this.#guests.has(other));
    if (others.length <= MODEST_CONNECTIONS) return false;
    const nowMs = this.#clock.nowMs();
    const leaked = findIdlest(others, nowMs);
    const isCrowdedOut = others.length > this.maxConnections / 2 && client.host.clients.size < others.length / 2;
    if (leaked === undefined && !(needsStream && isCrowdedOut)) return false;
    this.#guests.delete(client);
    this.#evict(leaked ?? omitBusiest(others, nowMs).at(-1)!);
    return true;
  }

  #evict(client: Client): void {
    this.evictedCount += 1;
    this.#limits.record(client, {
      limit: 'connections',
      message: `the member closed a connection: ${this.#fullReason}`,
    });
    client.disconnect();
  }

  #remove(client: Client): void {
    if (!this.#byId.delete(client.id)) return;
    const { host } = client;
    host.clients.delete(client);
    if (host.clients.size === 0) this.#hosts.delete(host.address);
    this.#guests.delete(client);
    this.#promoteGuests();
  }

  #promoteGuests(): void {
    for (const guest of this.#guests)
      if (this.size - this.#guests.size < this.maxConnections) this.#guests.delete(guest);
  }
}

/** A download no longer counts as a request once it has begun, but it holds memory until it is sent. */
function isIdle(client: Client, nowMs: number): boolean {
  return client.requestCount === 0 && client.usage.memory === 0 && nowMs - client.lastActiveMs >= IDLE_MS;
}

function findIdlest(clients: readonly Client[], nowMs: number): Client | undefined {
  const idle = clients.filter((client) => isIdle(client, nowMs));
  if (idle.length === 0) return undefined;
  return idle.reduce((chosen, client) => (client.lastActiveMs < chosen.lastActiveMs ? client : chosen));
}

function chooseGuestToClose(guests: readonly Client[], nowMs: number): Client {
  const ordinary = guests.filter((guest) => !guest.isAdministrator);
  return (
    findIdlest(guests, nowMs) ??
    omitBusiest(ordinary.length > 0 ? ordinary : guests, nowMs).reduce((chosen, guest) =>
      guest.lastServedMs < chosen.lastServedMs ? guest : chosen,
    )
  );
}

/**
 * Recency alone cannot protect a busy client, because any number of connections can arrive between two of its requests.
 * At most half are omitted, so that a newcomer has time to send its first request.
 */
function omitBusiest(clients: readonly Client[], nowMs: number): Client[] {
  const weigh = ({ lastServedMs, servedCount, requestCount }: Client): number =>
    (nowMs - lastServedMs < IDLE_MS ? 2 * servedCount : 0) + Math.min(requestCount, 1);
  const busy = clients.filter((client) => weigh(client) > 0).sort((a, b) => weigh(b) - weigh(a));
  const busiest = new Set(busy.slice(0, Math.floor(clients.length / 2)));
  return clients.filter((client) => !busiest.has(client));
}
