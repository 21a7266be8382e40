/** A network between members that a test may cut or slow down. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { setTimeout } from 'node:timers/promises';

/**
 * What the other members send to one member goes through here. While it is cut nothing comes, not even the end of a
 * connection, and nothing is lost: TCP sends it again when the network is whole.
 */
export class Relay {
  delayMs = 0;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #mended: Promise<void> | null = null;
  #mend = (): void => {};

  /** Takes connections at `port` and passes them on to `target`, both on 127.0.0.1. */
  static async open(port: number, target: number): Promise<Relay> {
    const relay = new Relay(target);
    relay.#server.listen(port, '127.0.0.1');
    await once(relay.#server, 'listening');
    return relay;
  }

  private constructor(target: number) {
    this.#server = createServer((from) => {
      const to = connect(target, '127.0.0.1');
      for (const socket of [from, to]) {
        this.#sockets.add(socket);
        socket.once('close', () => this.#sockets.delete(socket));
      }
      void this.#pass(from, to);
      void this.#pass(to, from);
    });
  }

  cut(): void {
    this.#mended ??= new Promise((resolve) => {
      this.#mend = resolve;
    });
  }

  mend(): void {
    this.#mended = null;
    this.#mend();
  }

  close(): void {
    this.#server.close();
    this.mend();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #pass(from: Socket, to: Socket): Promise<void> {
    try {
      await pipeline(from, (chunks: AsyncIterable<Buffer>) => this.#delay(chunks), to);
    } catch {
      // The member at one end is gone: the one at the other hears of it.
      from.destroy();
      to.destroy();
    }
  }

  async *#delay(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      if (this.delayMs > 0) await setTimeout(this.delayMs);
      await this.#mended;
      yield chunk;
    }
  }
}
