/**
 * Groups the concurrent calls to one endpoint into batches. A call waits at most until the end of the current event loop
 * iteration, and never for another call's response.
 */

import { BATCH_HEADER, MAX_BATCH_BYTES, MAX_BATCH_CALLS, MAX_CALL_BYTES } from '../api/batch.ts';
import { toBytes } from '../bytes.ts';
import { afterIteration } from './after-iteration.ts';
import type { AttemptTimer } from './attempt-timer.ts';
import { Batch, type QueuedCall, type SendBatch, type Unbatched } from './batch.ts';
import type { Body, Request } from './http-request.ts';

/** An upper bound on the size of an entry without its path. */
const ENTRY_BYTES = 1024;
/** After a batch has failed, calls go singly for this long. The pause doubles until a batch works. */
const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 300_000;
const NO_BODY = new Uint8Array();

/** `Alone`: no concurrent call has appeared, and nothing has been sent. */
type Outcome = Response | Unbatched | 'Alone';

/** The calls of a batch share its credentials. */
type Queue = { readonly authorization: string | undefined; readonly calls: Set<Waiting>; bytes: number };
type Waiting = QueuedCall & { readonly resolve: (outcome: Outcome) => void };

export class Batcher {
  /** The batchable calls in progress, in batches or not. */
  activeCount = 0;
  readonly #senderFor: (authorization: string | undefined) => SendBatch;
  #isAnnounced = false;
  #pauseMs = 0;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  /** The callers of a batch tend to return together, and the first of them must not take itself for a lone call. */
  #wasConcurrent = false;
  #queue: Queue | null = null;

  constructor(senderFor: (authorization: string | undefined) => SendBatch) {
    this.#senderFor = senderFor;
  }

  /** Takes note of the response to a batchable call that was sent singly. */
  noteResponse(response: Response): void {
    this.#isAnnounced = Boolean(response.headers.get(BATCH_HEADER));
  }

  /** Returns null if the call must go out at once, in its own request. */
  join(request: Request, path: string, body: Body, timer: AttemptTimer): Promise<Outcome> | null {
    if (!this.#isAnnounced || (this.activeCount === 1 && !this.#wasConcurrent)) return null;
    if (path.length > MAX_CALL_BYTES || (body?.length ?? 0) > MAX_CALL_BYTES) return null;
    const bytes = typeof body === 'string' ? toBytes(body) : (body ?? NO_BODY);
    if (bytes.length > MAX_CALL_BYTES || performance.now() < this.#pausedUntilMs) return null;
    const { authorization, ...headers } = request.headers ?? {};
    const entry = { method: request.method, path, headers, body_bytes: bytes.length };
    const { calls } = this.#reserve(authorization, ENTRY_BYTES + path.length + bytes.length);
    return new Promise((resolve, reject) => {
      const call = { entry, body: bytes, timer, resolve, reject };
      calls.add(call);
      timer.onAbort = (reason) => {
        calls.delete(call);
        reject(reason);
      };
    });
  }

  #reserve(authorization: string | undefined, bytes: number): Queue {
    let queue = this.#queue;
    if (
      queue === null ||
      queue.authorization !== authorization ||
      queue.calls.size === MAX_BATCH_CALLS ||
      queue.bytes + bytes > MAX_BATCH_BYTES
    ) {
      const next: Queue = { authorization, calls: new Set(), bytes: 0 };
      afterIteration(() => this.#flush(next));
      this.#queue = queue = next;
    }
    queue.bytes += bytes;
    return queue;
  }

  #flush(queue: Queue): void {
    if (this.#queue === queue) this.#queue = null;
    const calls = [...queue.calls];
    this.#wasConcurrent = calls.length > 1;
    if (calls.length <= 1) calls[0]?.resolve('Alone');
    else void new Batch(calls).run(this.#senderFor(queue.authorization), (hasWorked) => this.#noteEnd(hasWorked));
  }

  #noteEnd(hasWorked: boolean): void {
    // After a failure, a single call must work before the next batch. Otherwise an outage would keep doubling the pause.
    this.#isAnnounced &&= hasWorked;
    if (hasWorked) this.#pauseMs = 0;
    // Batches that fail together count once.
    else if (performance.now() >= this.#pausedUntilMs) {
      this.#pauseMs = Math.min(LONGEST_PAUSE_MS, this.#pauseMs * 2 || FIRST_PAUSE_MS);
      this.#pausedUntilMs = performance.now() + this.#pauseMs;
    }
  }
}
