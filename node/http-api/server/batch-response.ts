/** The response to a batch. The results of one event loop iteration form a frame, so none waits for a slower call. */

import { type ApiBatchResult, BATCH_CONTENT_TYPE } from '../../../client/api/batch.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import { Http1Output } from '../../http2/http1-output.ts';
import type { Exchange } from './exchange.ts';

/** A larger result would delay the results behind it. */
const MAX_RESULT_BYTES = 64 << 10;
const MAX_TOTAL_BYTES = 1 << 20;
/** A frame counts toward the memory budget only once it is written, so a large one is written at once. */
const FULL_FRAME_BYTES = 64 << 10;

export class BatchResponse {
  readonly #exchange: Exchange;
  readonly #requests: ClientRequest[] = [];
  #pendingCount: number;
  #totalBytes = 0;
  #frame = newFrame();
  #flushTimer: NodeJS.Immediate | undefined;
  /** Null until the response has turned out to need several frames. */
  #output: Http1Output | null = null;

  constructor(exchange: Exchange, callCount: number) {
    this.#exchange = exchange;
    this.#pendingCount = callCount;
    // The calls report their own durations and load.
    exchange.clientRequest.isStream = true;
    exchange.clientRequest.isEnvelope = true;
    exchange.response.on('close', () => {
      for (const request of this.#requests) request.end('Canceled');
    });
  }

  cancelOnClose(request: ClientRequest): void {
    this.#requests.push(request);
  }

  hasSpaceFor(bodyBytes: number): boolean {
    return bodyBytes <= MAX_RESULT_BYTES && this.#totalBytes + bodyBytes <= MAX_TOTAL_BYTES;
  }

  add(result: ApiBatchResult, body: Buffer): void {
    const frame = this.#frame;
    frame.results.push(result);
    frame.bodies.push(body);
    frame.bytes += body.length;
    this.#totalBytes += body.length;
    if (--this.#pendingCount === 0 || frame.bytes >= FULL_FRAME_BYTES) this.#flush();
    else this.#flushTimer ??= setImmediate(this.#exchange.clientRequest.client.guard(() => this.#flush()));
  }

  #flush(): void {
    const exchange = this.#exchange;
    const { results, bodies } = this.#frame;
    this.#frame = newFrame();
    clearImmediate(this.#flushTimer);
    this.#flushTimer = undefined;
    const bytes = Buffer.concat([Buffer.from(`${JSON.stringify(results)}\n`), ...bodies]);
    const isLast = this.#pendingCount === 0;
    if (this.#output === null) {
      const headers = ['Content-Type', BATCH_CONTENT_TYPE];
      if (isLast) return exchange.send(200, headers, bytes);
      // Otherwise a proxy could hold a frame back, to buffer or to compress it.
      exchange.beginStream(200, [...headers, 'X-Accel-Buffering', 'no', 'Cache-Control', 'no-store, no-transform']);
      this.#output = new Http1Output(
        exchange.response,
        exchange.api.member.admission.memory,
        exchange.clientRequest.client,
      );
    }
    // `MAX_TOTAL_BYTES` bounds what a slow reader leaves in the buffer.
    void this.#output.write(bytes);
    if (isLast) exchange.response.end();
  }
}

function newFrame(): { readonly results: ApiBatchResult[]; readonly bodies: Buffer[]; bytes: number } {
  return { results: [], bodies: [], bytes: 0 };
}
