/** A queue that alternates between hosts, and within a host between clients. Each client's items stay in order. */
import type { Client, Host } from './client.ts';

export class RoundRobin<T extends { readonly client: Client }> implements Iterable<T> {
  readonly #hosts = new Map<Host, Map<Client, Set<T>>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  has(item: T): boolean {
    return this.#hosts.get(item.client.host)?.get(item.client)?.has(item) ?? false;
  }

  push(item: T): void {
    const { client } = item;
    const clients = this.#hosts.getOrInsertComputed(client.host, () => new Map());
    clients.getOrInsertComputed(client, () => new Set()).add(item);
    this.#size += 1;
  }

  shift(): T | undefined {
    const [item] = this;
    if (item !== undefined) this.take(item);
    return item;
  }

  /** Removes a queued item, and ends the turn of its client and its host. */
  take(item: T): void {
    const { client } = item;
    moveToEnd(this.#hosts.get(client.host)!, client);
    moveToEnd(this.#hosts, client.host);
    this.delete(item);
  }

  delete(item: T): void {
    const { client } = item;
    const clients = this.#hosts.get(client.host);
    const items = clients?.get(client);
    if (clients === undefined || items?.delete(item) !== true) return;
    this.#size -= 1;
    if (items.size === 0) clients.delete(client);
    if (clients.size === 0) this.#hosts.delete(client.host);
  }

  *[Symbol.iterator](): Iterator<T> {
    for (const clients of this.#hosts.values()) for (const items of clients.values()) yield* items;
  }
}

function moveToEnd<K, V>(map: Map<K, V>, key: K): void {
  const value = map.get(key)!;
  map.delete(key);
  map.set(key, value);
}
