/** A lease that is renewed automatically until it is released. */
import type { CallOptions } from './caller.ts';
import { QuorateError } from './errors.ts';
import { isTransientError } from './retry.ts';
import { waitMs } from './wait.ts';

type Leases = {
  keepAlive(id: string, options?: CallOptions): Promise<{ ttlSeconds: number }>;
  revokeLease(id: string, options?: CallOptions): Promise<unknown>;
};

export class HeldLease {
  readonly id: string;
  readonly ttlSeconds: number;
  readonly #leases: Leases;
  readonly #lost = new AbortController();
  readonly #released = new AbortController();
  readonly #renewing: Promise<void>;

  /**
   * @param sentAtMs the value of `performance.now()` just before the grant request was sent. The TTL cannot have
   * started earlier.
   */
  constructor(leases: Leases, id: string, ttlSeconds: number, sentAtMs: number) {
    this.#leases = leases;
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.#renewing = this.#renew(sentAtMs);
  }

  /**
   * Aborted when the lease has expired or may have expired. The client measures the TTL from when it sent the last
   * successful renewal. Stop any work that depends on the lease when this happens. The abort reason is a `QuorateError`
   * with code `lease_lost`.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Stops renewing the lease and revokes it, which deletes its keys immediately. */
  async release(options: CallOptions = {}): Promise<void> {
    this.#released.abort();
    await this.#renewing;
    try {
      await this.#leases.revokeLease(this.id, options);
    } catch (error) {
      if (!(error instanceof QuorateError) || error.code !== 'lease_not_found') throw error;
    }
  }

  async #renew(grantSentAtMs: number): Promise<void> {
    const signal = this.#released.signal;
    const everyMs = (this.ttlSeconds * 1000) / 3;
    try {
      for (let sentAtMs = grantSentAtMs, expiryMs = sentAtMs + this.ttlSeconds * 1000; ; ) {
        // Count from the last request, as the TTL does, so that a slow response does not postpone the next renewal.
        await waitMs(Math.max(0, Math.min(sentAtMs + everyMs, expiryMs) - performance.now()), signal);
        sentAtMs = performance.now();
        if (sentAtMs >= expiryMs) throw new QuorateError('lease_lost', `lease ${this.id} was not renewed in time`);
        expiryMs = (await this.#renewOnce(expiryMs - sentAtMs, signal)) ? sentAtMs + this.ttlSeconds * 1000 : expiryMs;
      }
    } catch (error) {
      if (!signal.aborted) this.#lost.abort(error);
    }
  }

  /** Renews the lease once. Returns false if no member could confirm that it still exists. */
  async #renewOnce(timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    try {
      await this.#leases.keepAlive(this.id, { signal, timeoutMs });
      return true;
    } catch (error) {
      if (error instanceof QuorateError && isTransientError(error)) return false;
      if (error instanceof QuorateError)
        throw new QuorateError('lease_lost', `lease ${this.id}: ${error.message}`, { cause: error });
      throw error;
    }
  }
}
