/** A TCP relay on loopback that injects network faults: latency, low bandwidth, partitions, resets and silent packet loss. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { type Clock, systemClock } from '../../platform/runtime/clock.ts';

export type RelayOptions = {
  /** The port to listen on. Default: any free port. */
  readonly port?: number;
  /** Times the latency and the bandwidth. Default: the system clock. */
  readonly clock?: RelayClock;
};

type RelayClock = Pick<Clock, 'nowMs' | 'after'>;

export class TcpRelay {
  /** One-way latency in each direction. It does not limit throughput, and changing it does not reorder data. */
  delayMs = 0;
  /** The bandwidth of each connection from the client to the target. */
  uploadBytesPerMs: number = Number.POSITIVE_INFINITY;
  /** Resets all connections once, when clients have sent this many more bytes. */
  resetAfterBytes: number = Number.POSITIVE_INFINITY;
  connectionCount = 0;
  /** The number of reads from clients. */
  chunkCount = 0;
  readonly #server: Server;
  readonly #clock: RelayClock;
  readonly #pipes = new Set<Pipe>();
  #isPartitioned = false;

  /** Relays connections to `targetPort` on 127.0.0.1. */
  static async open(targetPort: number, { port = 0, clock = systemClock }: RelayOptions = {}): Promise<TcpRelay> {
    const relay = new TcpRelay(targetPort, clock);
    await once(relay.#server.listen(port, '127.0.0.1'), 'listening');
    return relay;
  }

  private constructor(targetPort: number, clock: RelayClock) {
    this.#clock = clock;
    const options = { allowHalfOpen: true, noDelay: true };
    this.#server = createServer(options, (client) => {
      this.connectionCount++;
      const target = connect({ ...options, host: '127.0.0.1', port: targetPort });
      client.on('data', (chunk: Buffer) => this.#count(chunk));
      this.#addPipe(client, target, () => this.uploadBytesPerMs);
      this.#addPipe(target, client, () => Number.POSITIVE_INFINITY);
    });
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Holds back all data and disconnects until `heal`. Nothing is lost, because TCP retransmits after a partition. */
  partition(): void {
    this.#isPartitioned = true;
  }

  heal(): void {
    this.#isPartitioned = false;
    for (const pipe of this.#pipes) pipe.flush();
  }

  /** Sends RST to both ends of every connection. */
  reset(): void {
    for (const pipe of this.#pipes) pipe.reset();
    this.#pipes.clear();
  }

  /** Silently drops all traffic on the open connections. New connections work. */
  blackhole(): void {
    for (const pipe of this.#pipes) pipe.discard();
  }

  /** Refuses new connections, and keeps relaying the existing ones. */
  stopListening(): void {
    this.#server.close();
  }

  async close(): Promise<void> {
    this.reset();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #count(chunk: Buffer): void {
    this.chunkCount++;
    this.resetAfterBytes -= chunk.length;
    if (this.resetAfterBytes > 0) return;
    this.resetAfterBytes = Number.POSITIVE_INFINITY;
    this.reset();
  }

  #addPipe(from: Socket, to: Socket, bytesPerMs: () => number): void {
    const pipe: Pipe = new Pipe(from, to, {
      clock: this.#clock,
      delayMs: () => this.delayMs,
      bytesPerMs,
      isPartitioned: () => this.#isPartitioned,
      onClosed: () => this.#pipes.delete(pipe),
    });
    this.#pipes.add(pipe);
  }
}

type PipeContext = {
  readonly clock: RelayClock;
  readonly delayMs: () => number;
  readonly bytesPerMs: () => number;
  readonly isPartitioned: () => boolean;
  readonly onClosed: () => void;
};

/** One direction of a connection. Data, FIN and close share a queue, so they arrive in order. */
class Pipe {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #context: PipeContext;
  readonly #queue: { readonly dueMs: number; readonly deliver: () => void }[] = [];
  /** When the link has transmitted everything in the queue. */
  #busyUntilMs = 0;
  #hasTimer = false;
  #isDiscarding = false;

  constructor(from: Socket, to: Socket, context: PipeContext) {
    this.#from = from;
    this.#to = to;
    this.#context = context;
    from.on('data', (chunk: Buffer) => this.#enqueue(() => to.write(chunk), chunk.length));
    from.on('end', () => this.#enqueue(() => to.end()));
    // A 'close' event follows every error.
    from.on('error', () => {});
    from.on('close', (hadError) =>
      this.#enqueue(() => {
        if (hadError) to.destroy();
        else to.destroySoon();
        context.onClosed();
      }),
    );
    to.on('drain', () => this.flush());
  }

  /** Delivers everything that is due. */
  flush(): void {
    const { clock, isPartitioned } = this.#context;
    while (this.#queue.length > 0 && !isPartitioned()) {
      const remainingMs = this.#queue[0]!.dueMs - clock.nowMs();
      if (remainingMs > 0) {
        this.#flushAfter(remainingMs);
        break;
      }
      this.#queue.shift()!.deliver();
    }
    // Backpressure: the sender's buffers fill up, as they do on a real network.
    if (isPartitioned() || this.#to.writableNeedDrain) this.#from.pause();
    else this.#from.resume();
  }

  discard(): void {
    this.#isDiscarding = true;
    this.#queue.length = 0;
    this.#from.resume();
  }

  reset(): void {
    this.discard();
    // A socket that is still connecting or has begun to shut down cannot send RST.
    if (this.#from.connecting || this.#from.writableEnded || this.#from.destroyed) this.#from.destroy();
    else this.#from.resetAndDestroy();
  }

  #enqueue(deliver: () => void, bytes = 0): void {
    if (this.#isDiscarding) return;
    const { clock, bytesPerMs, delayMs } = this.#context;
    this.#busyUntilMs = Math.max(this.#busyUntilMs, clock.nowMs()) + bytes / bytesPerMs();
    this.#queue.push({ dueMs: this.#busyUntilMs + delayMs(), deliver });
    this.flush();
  }

  #flushAfter(delayMs: number): void {
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    this.#context.clock.after(delayMs, () => {
      this.#hasTimer = false;
      this.flush();
    });
  }
}
