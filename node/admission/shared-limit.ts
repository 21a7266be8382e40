/**
 * A total that all clients share. Any client may use the whole limit. Above it lies a reserve that the largest
 * consumers cannot reach, so that they are refused first.
 */
import type { Client, Resource } from './client.ts';

// The parts of the reserve, as shares of the limit. Each exceeds the sum of the previous ones, so that no number of
// small requests can crowd out another connection, and no number of connections can crowd out another host.
const SMALL_REQUEST_RESERVE = 1 / 16;
const LIGHT_CLIENT_RESERVE = 2 / 16;
const LIGHT_HOST_RESERVE = 4 / 16;

/** A connection or host is light while it holds at most this share of the limit. */
const LIGHT_CLIENT_SHARE = 1 / 16;
const LIGHT_HOST_SHARE = 1 / 2;

/** Allows for amounts that turn out slightly larger than the estimate that was admitted. */
const OVERDRAFT_SHARE = 1 / 32;

export class SharedLimit {
  readonly #capacity: () => number;
  readonly #resource: Resource;
  #used = 0;

  constructor(resource: Resource, capacity: () => number) {
    this.#resource = resource;
    this.#capacity = capacity;
  }

  get limit(): number {
    return this.#capacity();
  }

  get used(): number {
    return this.#used;
  }

  allows(client: Client, amount: number, isSmallRequest = false): boolean {
    const { limit } = this;
    const excess = this.#used + amount - limit;
    if (excess <= 0) return true;
    let reserve = isSmallRequest ? SMALL_REQUEST_RESERVE : 0;
    if (client.usage[this.#resource] + amount <= limit * LIGHT_CLIENT_SHARE) reserve += LIGHT_CLIENT_RESERVE;
    if (client.host.usage[this.#resource] + amount <= limit * LIGHT_HOST_SHARE) reserve += LIGHT_HOST_RESERVE;
    return excess <= limit * reserve;
  }

  /** Whether the client, its host or all hosts hold more than `allows` could ever have granted them. */
  isOverdrawnBy(client: Client): boolean {
    const ofClient = this.limit * (1 + OVERDRAFT_SHARE + SMALL_REQUEST_RESERVE);
    const ofHost = ofClient + this.limit * LIGHT_CLIENT_RESERVE;
    const ofAll = ofHost + this.limit * LIGHT_HOST_RESERVE;
    return client.usage[this.#resource] > ofClient || client.host.usage[this.#resource] > ofHost || this.#used > ofAll;
  }

  /** Counts an amount that belongs to no client. */
  setAside(amount: number): void {
    this.#used += amount;
  }

  /** Counts an amount unconditionally. A negative amount is returned. */
  add(client: Client, amount: number): void {
    this.#used += amount;
    addTo(client.usage, this.#resource, amount);
    addTo(client.host.usage, this.#resource, amount);
  }
}

/** Every gRPC call changes two resources, and V8 is slow to look up a property whose name varies. */
function addTo(usage: Client['usage'], resource: Resource, amount: number): void {
  if (resource === 'memory') usage.memory += amount;
  else if (resource === 'calls') usage.calls += amount;
  else usage[resource] += amount;
}
