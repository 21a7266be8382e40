/** Counts the unsent part of an HTTP/1.1 response toward the memory budget, as `Sender` does for HTTP/2. */

import type { ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { Client } from '../admission/client.ts';
import type { MemoryBudget } from '../admission/memory-budget.ts';
import { type Bytes, joinBytes, toBuffer } from '../admission/spliced-bytes.ts';
import { Transfer } from '../admission/transfer.ts';
import { writeGathered } from './gathered-write.ts';
import { SendQueue } from './send-queue.ts';

/** Node reports only completed writes, so a slow client's progress is visible only between them. */
const MAX_WRITE_BYTES = 256 << 10;

export class Http1Output {
  readonly #response: ServerResponse;
  readonly #socket: Duplex;
  readonly #transfer: Transfer;
  #drain: PromiseWithResolvers<void> | null = null;

  constructor(response: ServerResponse, memory: MemoryBudget, client: Client) {
    this.#response = response;
    this.#socket = response.req.socket;
    // Destroy the connection, not just the response. A queued response to a pipelined request has no socket yet, so its
    // buffered data would not be freed.
    this.#transfer = new Transfer(memory, client, 'response', () => this.#socket.destroy());
    response.on('drain', () => this.#resume());
    response.once('close', () => {
      this.#transfer.resize(0);
      this.#resume();
    });
  }

  /** Writes part of a stream. Under backpressure, returns a promise that resolves when the client has caught up. */
  write(chunk: string | Bytes): Promise<void> | undefined {
    if (this.#isClosed || this.#response.write(typeof chunk === 'string' ? chunk : toBuffer(chunk))) return undefined;
    this.#transfer.resize(this.#response.writableLength);
    return this.#drained().then(() => this.#transfer.resize(0));
  }

  /** Sends a whole body, and ends the response. Empties `chunks`, so that each is freed once it is sent. */
  async end(chunks: Bytes[]): Promise<void> {
    const queue = new SendQueue();
    while (chunks.length > 0) queue.push(chunks.shift()!);
    while (queue.bytes > 0 && !this.#isClosed) {
      this.#transfer.resize(queue.heldBytes);
      const sizeBytes = Math.min(queue.bytes, MAX_WRITE_BYTES);
      if (!this.#writeNext(queue, sizeBytes)) await this.#drained();
      this.#transfer.advance(sizeBytes);
      // A socket that takes all bytes at once drains within the same event loop iteration.
      if (queue.bytes > 0) await setImmediate();
    }
    this.#response.end();
  }

  /** Returns false under backpressure. */
  #writeNext(queue: SendQueue, sizeBytes: number): boolean {
    // The budget may have just aborted the response.
    if (this.#isClosed) return true;
    const pieces: Bytes[] = [];
    for (const restBytes = queue.bytes - sizeBytes; queue.bytes > restBytes; )
      pieces.push(queue.take(queue.bytes - restBytes));
    // A request over HTTP/2 has an in-memory connection (http1-bridge.ts).
    if (!(this.#socket instanceof Socket)) return this.#response.write(joinBytes(pieces));
    return writeGathered(this.#response, pieces);
  }

  get #isClosed(): boolean {
    return this.#response.destroyed || this.#socket.destroyed;
  }

  #drained(): Promise<void> {
    this.#drain ??= Promise.withResolvers();
    return this.#drain.promise;
  }

  #resume(): void {
    this.#drain?.resolve();
    this.#drain = null;
  }
}
