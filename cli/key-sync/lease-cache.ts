/**
 * Caches which leases still exist. Each is looked up by ID, because listing leases needs permission to read all keys.
 */
import type { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';

export class LeaseCache {
  readonly #client: Client;
  readonly #known = new Map<string, boolean>();

  constructor(client: Client) {
    this.#client = client;
  }

  async has(id: string): Promise<boolean> {
    const known = this.#known.get(id) ?? (await this.#ask(id));
    this.#known.set(id, known);
    return known;
  }

  async #ask(id: string): Promise<boolean> {
    try {
      await this.#client.lease(id);
      return true;
    } catch (error) {
      if (error instanceof QuorateError && error.code === 'lease_not_found') return false;
      throw error;
    }
  }
}
