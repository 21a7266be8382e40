/** Writes at a fixed rate as long as the members keep up. The number of puts in flight is limited. */
import type { EtcdClient } from '../client/etcd-client.ts';
import { valueSentNow } from './returning-watches.ts';

const TICK_MS = 10;
const MAX_IN_FLIGHT = 64;
const VALUE_BYTES = 256;

export class PacedPuts {
  readonly #timer: NodeJS.Timeout;
  readonly #waiting = new Set<Promise<void>>();
  #sent = 0;
  #acknowledged = 0;

  constructor(clients: readonly EtcdClient[], perSecond: number, keyOf: (n: number) => string) {
    let due = 0;
    this.#timer = setInterval(() => {
      due = Math.min(due + (perSecond * TICK_MS) / 1000, MAX_IN_FLIGHT);
      for (; due >= 1 && this.#waiting.size < MAX_IN_FLIGHT; due--) {
        const n = this.#sent++;
        const put = clients[n % clients.length]!.put(keyOf(n), valueSentNow(VALUE_BYTES))
          .then(
            () => void this.#acknowledged++,
            // A put may time out while a member is down. Only successful puts are counted.
            () => {},
          )
          .finally(() => this.#waiting.delete(put));
        this.#waiting.add(put);
      }
    }, TICK_MS);
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** Resolves when all pending puts have completed. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#waiting);
  }
}
