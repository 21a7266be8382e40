/**
 * The memory of a request body. A large body waits, held back by flow control, until all of it is reserved. Bodies that
 * reserved memory piece by piece could fill the budget while none of them is complete.
 */
import type { ClientRequest } from './client-request.ts';
import type { LimitError } from './limit-error.ts';
import { Transfer } from './transfer.ts';

/** A client may send this much of a request before the member has reserved memory for it. */
export const UNRESERVED_BODY_BYTES: number = 16 << 10;
/** A body can be late because others are ahead of it on its connection. It has stalled only if they are slower than this. */
const CONNECTION_PACE = { bytesPerMs: 64, maxDelayMs: 5000 };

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
    this.#transfer = new Transfer(request.budget, request.client, 'request', onAbort);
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
    if (waiting === undefined) begin();
    return waiting?.then(begin);
  }

  /** Sets the number of buffered bytes. @throws LimitError */
  resize(bytes: number): void {
    if (this.#reservedBytes === 0) this.#transfer.resize(bytes);
  }

  /** Records that the client has sent this many bytes. */
  advance(bytes: number): void {
    this.#transfer.advance(bytes);
    if (this.#reservedBytes === 0) return;
    const { client } = this.#request;
    const nowMs = this.#request.budget.clock.nowMs();
    const dueMs = Math.max(client.uploadDueMs, nowMs) + bytes / CONNECTION_PACE.bytesPerMs;
    client.uploadDueMs = Math.min(dueMs, nowMs + CONNECTION_PACE.maxDelayMs);
  }

  /** Passes the body on to its request. @throws LimitError */
  complete(bytes: number): void {
    this.#isComplete = true;
    this.resize(0);
    this.#request.requestBytes = bytes;
    this.#request.hold(bytes);
  }

  readonly #evict = (): void => {
    if (!this.#transfer.hasStalled) return;
    const { budget, client } = this.#request;
    if (this.#isComplete) {
      // A request that runs for long, such as a campaign, must not hold up other bodies while there is room for both.
      if (budget.bytesByUse.request < budget.limitBytes / 2) this.#request.settleBody(true);
    } else if (budget.clock.nowMs() >= client.uploadDueMs) {
      this.#request.settleBody(false);
      this.#onAbort(budget.refuse(client));
    }
  };
}
