/** Counts the unsent part of an HTTP/1.1 response toward the memory budget, as `Sender` does for HTTP/2. */

import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { Client } from '../admission/client.ts';
import type { MemoryBudget } from '../admission/memory-budget.ts';
import { type Bytes, toBuffer } from '../admission/spliced-bytes.ts';
import { Transfer } from '../admission/transfer.ts';

/** Node reports only completed writes, so a slow client's progress is visible only between them. */
const MAX_WRITE_BYTES = 256 << 10;
/** A socket whose client keeps up drains without returning to the event loop. */
const BYTES_PER_ITERATION = 2 << 20;

export class Http1Output {
  readonly #response: ServerResponse;
  readonly #socket: Socket;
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
    let iterationBytes = 0;
    let heldBytes = chunks.reduce((bytes, { length }) => bytes + length, 0);
    for (let chunk = chunks.shift(); chunk !== undefined && !this.#isClosed; chunk = chunks.shift()) {
      this.#transfer.resize(heldBytes);
      for (let at = 0; at < chunk.length && !this.#isClosed; at += MAX_WRITE_BYTES) {
        const piece = chunk.subarray(at, at + MAX_WRITE_BYTES);
        if (!this.#response.write(toBuffer(piece))) await this.#drained();
        this.#transfer.advance(piece.length);
        iterationBytes += piece.length;
        if (iterationBytes < BYTES_PER_ITERATION) continue;
        iterationBytes = 0;
        await setImmediate();
      }
      heldBytes -= chunk.length;
    }
    this.#response.end();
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
