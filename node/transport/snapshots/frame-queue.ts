/** Queues a connection's incoming frames, for a sequential protocol. */
import type { Connection, ConnectionEnd, ConnectionHandler } from '../connections/connection.ts';
import { ProtocolError } from '../wire/protocol-error.ts';

/** Thrown when the peer or the network ends the connection before the exchange is complete. */
export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost';
}

export class FrameQueue implements ConnectionHandler {
  readonly #limit: number;
  readonly #frames: Buffer[] = [];
  #lost: ConnectionLost | null = null;
  #wake: (() => void) | null = null;

  /** @param limit the maximum number of queued frames. Exceeding it is a protocol error by the peer. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  frame(body: Buffer, isOwned: boolean): void {
    if (this.#frames.length >= this.#limit)
      throw new ProtocolError(`more than ${this.#limit} frames arrived before they were expected`);
    this.#frames.push(isOwned ? body : Buffer.from(body));
    this.#wake?.();
  }

  ended({ reason }: ConnectionEnd): void {
    this.#lost = new ConnectionLost(reason);
    this.#wake?.();
  }

  /** Closes the connection from this side, and makes later reads fail. */
  close(connection: Connection, reason: string): void {
    connection.close({ reason, refusal: null });
    this.ended({ isDeliberate: true, reason, refusal: null });
  }

  /** Returns the next frame, or null if none is queued. Throws `ConnectionLost` if no more can arrive. */
  poll(): Buffer | null {
    const frame = this.#frames.shift();
    if (frame !== undefined) return frame;
    if (this.#lost !== null) throw this.#lost;
    return null;
  }

  /** Waits for the next frame. One caller at a time. Throws `ConnectionLost`. */
  async next(): Promise<Buffer> {
    for (;;) {
      const frame = this.poll();
      if (frame !== null) return frame;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#wake = null;
    }
  }
}
