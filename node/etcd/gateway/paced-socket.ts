import type { Socket } from 'node:net';
import type { Client } from '../../admission/client.ts';
import type { Scheduler } from '../../admission/scheduler.ts';

/** At most about 700 WebSocket frames. */
const BYTES_PER_TURN = 4096;

/**
 * Emits a socket's 'data' events in small slices, and in its client's turns. While a socket has a 'readable' listener,
 * only `read` emits them, even if the parser that consumes them resumes the socket.
 */
export class PacedSocket {
  readonly #socket: Socket;
  readonly #client: Client;
  readonly #scheduler: Scheduler;
  #isPaused = false;
  #isDeferred = false;

  constructor(socket: Socket, client: Client, scheduler: Scheduler) {
    this.#socket = socket;
    this.#client = client;
    this.#scheduler = scheduler;
    socket.on('readable', () => this.#readWhileAdmitted());
    // `ws` would parse all remaining bytes in one step.
    socket.prependOnceListener('close', () => socket.removeAllListeners('data').read(socket.readableLength));
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    // The caller may be a listener of the parser, which is not reentrant.
    queueMicrotask(() => this.#readWhileAdmitted());
  }

  /** @param workClass the class in which the remaining bytes wait */
  #readWhileAdmitted(workClass: 'input' | 'bulkInput' = 'input'): void {
    if (this.#isDeferred) return;
    // Reading no bytes needs no turn. It requests more data, or emits 'end'.
    while (this.#socket.readableLength === 0 || this.#scheduler.admits(this.#client)) {
      if (!this.#readSlice()) return;
    }
    this.#isDeferred = true;
    this.#scheduler.defer(workClass, this.#client, () => {
      this.#isDeferred = false;
      if (this.#readSlice()) this.#readWhileAdmitted('bulkInput');
    });
  }

  #readSlice(): boolean {
    const bytes = Math.min(this.#socket.readableLength, BYTES_PER_TURN);
    if (this.#socket.destroyed || (this.#isPaused && bytes > 0)) return false;
    try {
      // This runs the parser and all its listeners.
      return this.#socket.read(bytes) !== null;
    } catch (error) {
      this.#client.contain(error);
      return false;
    }
  }
}
