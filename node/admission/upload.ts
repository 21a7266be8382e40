/**
 * The memory of a request body. A large body waits, held back by flow control, until all of it is reserved. Bodies that
 * reserved memory piece by piece could fill the budget while none of them is complete.
 */
import type { ClientRequest } from './client-request.ts';
import type { LimitError } from './limit-error.ts';
import type { MemoryBudget } from './memory-budget.ts';
import { Transfer } from './transfer.ts';

/** A client may send this much of a request before the member has reserved memory for it. */
export const UNRESERVED_BODY_BYTES: number = 16 << 10;

export class Upload {
  readonly #request: ClientRequest;
  readonly #onAbort: (error: LimitError) => void;
  /** Holds the bytes that have arrived without a reservation, and measures the client's pace. */
  readonly #transfer: Transfer;
  #reservedBytes = 0;
  #isComplete = false;

  /** @param onAbort is called if the client stalls while its memory is needed */
  constructor(request: ClientRequest, onAbort: (error: LimitError) => void) {
    this.#request = request;
    this.#onAbort = onAbort;
    this.#transfer = new Transfer(this.#budget, request.client, 'request', onAbort);
  }

  /** Reserves memory until the request ends. Returns a promise if the body must wait. @throws LimitError */
  reserve(bytes: number, maxWaitMs?: number): Promise<void> | undefined {
    const begin = (): void => {
      this.#reservedBytes = bytes;
      this.#transfer.resize(0);
      this.#transfer.restartClock();
    };
    this.#transfer.stopClock();
    const waiting = this.#request.reserveBody(bytes, this.#evict, maxWaitMs);
    return waiting === undefined ? void begin() : waiting.then(begin);
  }

  /** Sets the number of buffered bytes. @throws LimitError */
  resize(bytes: number): void {
    if (this.#reservedBytes === 0) this.#transfer.resize(bytes);
  }

  /** Records that the client has sent this many bytes. The bodies of one host share its pace. */
  advance(bytes: number): void {
    const shares = this.#reservedBytes === 0 ? 1 : this.#request.client.host.usage.bodies / this.#reservedBytes;
    this.#transfer.advance(bytes * shares);
  }

  /** Passes the body on to its request. @throws LimitError */
  complete(bytes: number): void {
    this.#isComplete = true;
    this.resize(0);
    this.#request.requestBytes = bytes;
    this.#request.hold(bytes);
  }

  get #budget(): MemoryBudget {
    return this.#request.budget;
  }

  readonly #evict = (): void => {
    if (!this.#transfer.hasStalled) return;
    // A request that runs for long, such as a campaign, keeps its memory but must not hold up other bodies.
    this.#request.settleBody(this.#isComplete);
    if (!this.#isComplete) this.#onAbort(this.#budget.refuse(this.#request.client));
  };
}
