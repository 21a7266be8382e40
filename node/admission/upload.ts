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
/**
 * A proxy that stops reading its client for one paused stream, as HAProxy does, holds admitted bodies behind waiting ones.
 * A body that has been silent for this long lets others in.
 */
const SILENCE_MS = 1000;

export class Upload {
  readonly #request: ClientRequest;
  readonly #onAbort: (error: LimitError) => void;
  /** Holds the bytes that have arrived without a reservation, and measures the client's pace. */
  readonly #transfer: Transfer;
  #reservedBytes = 0;
  #isComplete = false;
  #lastProgressMs = 0;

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
      this.#lastProgressMs = this.#request.budget.clock.nowMs();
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
    this.#lastProgressMs = nowMs;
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
    if (this.#reservedBytes === 0) return;
    const { budget, client } = this.#request;
    const nowMs = budget.clock.nowMs();
    const { hasStalled } = this.#transfer;
    // Neither a silent body nor a long request, such as a campaign, must hold up other bodies while there is room for both.
    const isIdle = this.#isComplete ? hasStalled : nowMs - this.#lastProgressMs >= SILENCE_MS;
    if (!this.#isComplete && hasStalled && nowMs >= client.uploadDueMs) {
      this.#request.settleBody(false);
      this.#onAbort(budget.refuse(client));
    } else if (isIdle && budget.bytesByUse.request < budget.limitBytes / 2) {
      this.#request.settleBody(true);
    }
  };
}
