/**
 * HTTP/2 on connections that someone else has accepted (port-sharing.ts). A service such as gRPC answers the requests
 * that are its own, and a server of HTTP/1.1 all others (http1-bridge.ts).
 *
 *     const server = new Http2Server({ service, answers, isDraining, limits: http2Limits });
 *     server.accept(socket, http1);
 */
import type { Socket } from 'node:net';
import type { ResponseBudget } from '../server/response-budget.ts';
import { Connection } from './connection.ts';
import { StreamError } from './errors.ts';
import { FlushScheduler } from './flush-scheduler.ts';
import { encodeHeaders } from './hpack/encode.ts';
import { Http1Bridge, type Http1Server } from './http1-bridge.ts';
import type { Http2Acceptor } from './port-sharing.ts';
import { ErrorCode } from './protocol.ts';
import type { RequestHead } from './request-head.ts';
import type { Receiver, Stream } from './stream.ts';

export type Http2Limits = {
  /**
   * The most requests at once that a server of HTTP/1.1 answers. That server should refuse some before, and can say why.
   */
  readonly maxHttp1Requests: number;
  /** How often a connection is pinged. If it has not answered one ping when the next is due, it is dead. */
  readonly pingIntervalMs: number;
};

export const http2Limits: Http2Limits = { maxHttp1Requests: 20_000, pingIntervalMs: 60_000 };

/** Answers requests of HTTP/2 itself, with no HTTP/1.1 between. */
export type Http2Service = {
  /** Whether a request is one for this service. */
  takes(head: RequestHead): boolean;
  /** Begins to answer a request. It returns null when it wants none of what the client sends. */
  serve(stream: Stream): Receiver | null;
  /** Ends what would go on for days, and lets the rest finish. */
  close(): void;
};

export type Http2ServerOptions = {
  readonly service: Http2Service;
  /** Counts the answers that wait for clients to read them. */
  readonly answers: ResponseBudget;
  /** Whether the member is about to stop. Answers of HTTP/1.1 then send their clients elsewhere. */
  readonly isDraining: () => boolean;
  readonly limits: Http2Limits;
};

const NO_TUNNELS = encodeHeaders([[':status', '501']]);

export class Http2Server implements Http2Acceptor {
  readonly #options: Http2ServerOptions;
  readonly #connections = new Set<Connection>();
  readonly #turn = new FlushScheduler();
  readonly #pings: NodeJS.Timeout;
  #http1Requests = 0;
  #isClosing = false;

  constructor(options: Http2ServerOptions) {
    this.#options = options;
    this.#pings = setInterval(() => this.#ping(), options.limits.pingIntervalMs).unref();
  }

  accept(socket: Socket, http1: Http1Server): void {
    const { service, answers } = this.#options;
    const connection = new Connection(socket, {
      onStream: (stream) => (service.takes(stream.head) ? service.serve(stream) : this.#serveAsHttp1(stream, http1)),
      onClose: () => this.#connections.delete(connection),
      turn: this.#turn,
      answers,
    });
    this.#connections.add(connection);
    if (this.#isClosing) connection.close();
  }

  close(): void {
    this.#isClosing = true;
    clearInterval(this.#pings);
    this.#options.service.close();
    for (const connection of this.#connections) connection.close();
  }

  #ping(): void {
    for (const connection of this.#connections) connection.ping();
  }

  /** @throws StreamError when there are too many: the client may try again */
  #serveAsHttp1(stream: Stream, http1: Http1Server): Receiver | null {
    // A tunnel is refused at once: whoever asks for one sends no end that could be waited for.
    if (stream.head.method === 'CONNECT') {
      stream.finish(NO_TUNNELS);
      return null;
    }
    const { limits, isDraining } = this.#options;
    if (this.#http1Requests >= limits.maxHttp1Requests) {
      throw new StreamError(ErrorCode.RefusedStream, 'too many requests');
    }
    this.#http1Requests += 1;
    return new Http1Bridge(stream, http1, isDraining, this.#http1RequestClosed);
  }

  readonly #http1RequestClosed = (): void => {
    this.#http1Requests -= 1;
  };
}
