/**
 * Serves HTTP/2 on connections accepted by port-sharing.ts. A service such as gRPC handles its own requests, and all
 * others go to the HTTP/1.1 server (http1-bridge.ts).
 *
 *     const server = new Http2Server({ service, admission, mover, limits: http2Limits });
 *     server.accept(socket, http1);
 */
import type { Socket } from 'node:net';
import type { Admission } from '../admission/admission.ts';
import { SharedLimit } from '../admission/shared-limit.ts';
import type { ClientMover } from './client-mover.ts';
import { Connection } from './connection.ts';
import { StreamError } from './errors.ts';
import { encodeHeaders } from './hpack/encode.ts';
import { BRIDGE_BYTES, Http1Bridge, type Http1Server } from './http1-bridge.ts';
import type { Http2Acceptor } from './port-sharing.ts';
import { ErrorCode } from './protocol.ts';
import type { RequestHead } from './request-head.ts';
import { FlushScheduler } from './sender.ts';
import type { Receiver, Stream } from './stream.ts';

export type Http2Limits = {
  /**
   * Maximum concurrent requests passed to the HTTP/1.1 server. This is a backstop. The HTTP/1.1 server should enforce a
   * lower limit, because it can respond with an error that explains the reason.
   */
  readonly maxHttp1Requests: number;
  /** Interval between pings. A connection that has not acknowledged a ping when the next is due is considered dead. */
  readonly pingIntervalMs: number;
  /** Maximum concurrent streams per connection, if lower than the built-in limit. */
  readonly maxStreams: number | null;
};

export const http2Limits: Http2Limits = { maxHttp1Requests: 20_000, pingIntervalMs: 60_000, maxStreams: null };

/** Handles HTTP/2 requests directly, without the HTTP/1.1 bridge. */
export type Http2Service = {
  /** Whether this service handles the request. */
  takes(head: RequestHead): boolean;
  /** Handles a request. Returns null to ignore the request body. */
  serve(stream: Stream): Receiver | null;
  /** Ends long-lived streams, and lets other requests finish. */
  close(): void;
};

export type Http2ServerOptions = {
  readonly service: Http2Service;
  readonly admission: Admission;
  readonly mover: ClientMover;
  readonly limits: Http2Limits;
};

const MIN_BRIDGES = 128;
const NO_TUNNELS = encodeHeaders([[':status', '501']]);

export class Http2Server implements Http2Acceptor {
  readonly #options: Http2ServerOptions;
  readonly #connections = new Set<Connection>();
  readonly #flushScheduler = new FlushScheduler();
  readonly #pings: NodeJS.Timeout;
  /** Bounds the requests that the memory budget does not admit, such as probes. All others reach the budget first. */
  readonly #bridges: SharedLimit;
  #http1Requests = 0;
  #isClosing = false;

  constructor(options: Http2ServerOptions) {
    this.#options = options;
    const { memory } = options.admission;
    this.#bridges = new SharedLimit('bridges', () => Math.max(MIN_BRIDGES, (2 * memory.limitBytes) / BRIDGE_BYTES));
    this.#pings = setInterval(() => this.#ping(), options.limits.pingIntervalMs).unref();
  }

  accept(socket: Socket, http1: Http1Server): void {
    const { service, admission, mover, limits } = this.#options;
    const connection = new Connection(socket, {
      onStream: (stream) => (service.takes(stream.head) ? service.serve(stream) : this.#serveAsHttp1(stream, http1)),
      onClose: () => this.#connections.delete(connection),
      flushScheduler: this.#flushScheduler,
      admission,
      maxStreams: limits.maxStreams,
    });
    this.#connections.add(connection);
    mover.addConnection(socket, connection);
    if (this.#isClosing) connection.goAway();
  }

  close(): void {
    this.#isClosing = true;
    clearInterval(this.#pings);
    // GOAWAY comes first, so that clients reopen their streams on another connection.
    for (const connection of this.#connections) connection.goAway();
    this.#options.service.close();
  }

  #ping(): void {
    for (const connection of this.#connections) connection.ping();
  }

  /** @throws StreamError if there are too many requests. The client may retry. */
  #serveAsHttp1(stream: Stream, http1: Http1Server): Receiver | null {
    // Reject CONNECT immediately, because a tunnel request never ends its stream.
    if (stream.head.method === 'CONNECT') {
      stream.finish(NO_TUNNELS);
      return null;
    }
    if (this.#http1Requests >= this.#options.limits.maxHttp1Requests) {
      throw new StreamError(ErrorCode.RefusedStream, 'too many requests');
    }
    this.#http1Requests += 1;
    return new Http1Bridge(stream, http1, this.#bridges, this.#http1RequestClosed);
  }

  readonly #http1RequestClosed = (): void => {
    this.#http1Requests -= 1;
  };
}
