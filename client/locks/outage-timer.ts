/**
 * Ends a lock call whose requests have failed for too long. Only a failure starts the timer, and any success stops it,
 * so neither a long wait for the holder nor a slow response counts.
 */
import { QuorateError } from '../errors.ts';
import { LONGEST_TIMER_MS } from '../wait.ts';

const queuedByClient = new WeakMap<object, Set<OutageTimer>>();

/** The timers of the lock calls that are queued in a client. They send nothing, so other requests report to them. */
export function getQueuedTimers(client: object): Set<OutageTimer> {
  if (!queuedByClient.has(client)) queuedByClient.set(client, new Set());
  return queuedByClient.get(client)!;
}

export class OutageTimer {
  readonly #timeoutMs: number;
  readonly #onTimeout: (error: QuorateError) => void;
  #outage: { readonly timer: ReturnType<typeof setTimeout>; lastError: QuorateError } | null = null;

  constructor(timeoutMs: number, onTimeout: (error: QuorateError) => void) {
    this.#timeoutMs = timeoutMs;
    this.#onTimeout = onTimeout;
  }

  get isEnabled(): boolean {
    return this.#timeoutMs <= LONGEST_TIMER_MS;
  }

  recordFailure(error: QuorateError): void {
    if (this.#outage !== null) this.#outage.lastError = error;
    else if (this.isEnabled)
      this.#outage = { timer: setTimeout(() => this.#expire(), this.#timeoutMs), lastError: error };
  }

  reset(): void {
    clearTimeout(this.#outage?.timer);
    this.#outage = null;
  }

  #expire(): void {
    const cause = this.#outage!.lastError;
    const message = `the lock's requests have failed for ${this.#timeoutMs} ms (lockOutageTimeoutMs): ${cause.message}`;
    this.#onTimeout(new QuorateError(cause.code, message, { status: cause.status, cause }));
  }
}
