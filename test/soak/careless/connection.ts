/** One connection of a careless client. It discards responses undecoded, to leave the CPU to the members. */
import { Agent, request as http1Request } from 'node:http';
import { type ClientHttp2Session, constants, connect as http2Connect, type IncomingHttpHeaders } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { duplexPair, type Readable, type Writable } from 'node:stream';
import type { Code } from '../../../node/etcd/grpc/status.ts';
import type { Conduct } from '../episode.ts';
import type { Request } from '../requests/http-request.ts';
import { ABANDONED, grpcOutcome, httpOutcome, OK, type Outcome } from './outcome.ts';

export type Endpoints = { readonly port: number; readonly localAddress: string };
export type CallOptions = { readonly token: string; readonly conduct: Conduct; readonly staysOpen: boolean };

export type Connection = {
  call(request: Request, options: CallOptions): Promise<Outcome>;
  destroy(): void;
};

const HOST = '127.0.0.1';
const CANCEL_AFTER_MS = 20;
const SLOW_READ_PAUSE_MS = 200;
const WINDOW_BYTES = 4 << 20;
const MAX_ERROR_CHARACTERS = 1000;

export class Http1Connection implements Connection {
  readonly #agent = new Agent({ keepAlive: true });
  readonly #endpoints: Endpoints;

  constructor(endpoints: Endpoints) {
    this.#endpoints = endpoints;
  }

  call({ method, path, headers, body }: Request, options: CallOptions): Promise<Outcome> {
    const all = { ...headers, authorization: `Bearer ${options.token}` };
    const request = http1Request({ ...this.#endpoints, host: HOST, agent: this.#agent, method, path, headers: all });
    let outcome = (): Outcome => ABANDONED;
    request.on('response', (response) => {
      outcome = receive(response.on('error', ignore), response.statusCode!, options.conduct);
    });
    send(request, body, options, () => request.destroy());
    return new Promise((resolve) => request.on('error', ignore).on('close', () => resolve(outcome())));
  }

  destroy(): void {
    this.#agent.destroy();
  }
}

export class Http2Connection implements Connection {
  readonly #socket: Socket;
  readonly #session: ClientHttp2Session;

  constructor(endpoints: Endpoints) {
    this.#socket = connect({ ...endpoints, host: HOST, noDelay: true });
    // A session that owns its socket always reads it. With a pipe in between, the client can go silent.
    const [near, far] = duplexPair();
    this.#socket.pipe(far.on('error', ignore)).pipe(this.#socket);
    this.#session = http2Connect(`http://${HOST}:${endpoints.port}`, {
      createConnection: () => near,
      maxSessionMemory: 4096,
      peerMaxConcurrentStreams: 1000,
    });
    this.#session.on('error', ignore).on('connect', () => {
      if (!this.#session.destroyed) this.#session.setLocalWindowSize(WINDOW_BYTES);
    });
    this.#socket.on('error', ignore).on('close', () => this.#session.destroy());
  }

  call({ method, path, headers, body }: Request, options: CallOptions): Promise<Outcome> {
    if (this.#session.destroyed || this.#session.closed) return Promise.resolve(ABANDONED);
    const authorization = `Bearer ${options.token}`;
    const stream = this.#session.request(
      { ...headers, ':method': method, ':path': path, authorization },
      { endStream: false },
    );
    let outcome = (): Outcome => ABANDONED;
    const takeStatus = ({ 'grpc-status': code, 'grpc-message': message = '' }: IncomingHttpHeaders): void => {
      if (code === undefined) return;
      outcome = () => grpcOutcome(Number(code) as Code, decodeURIComponent(String(message)));
      stream.resume().end();
    };
    stream.on('trailers', takeStatus).on('response', (head) => {
      if (options.conduct === 'Vanishes') this.#socket.unpipe().pause();
      outcome = receive(stream, head[':status']!, options.conduct);
      takeStatus(head);
    });
    send(stream, body, options, () => stream.close(constants.NGHTTP2_CANCEL));
    return new Promise((resolve) => stream.on('error', ignore).on('close', () => resolve(outcome())));
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

function send(request: Writable, body: Buffer, { conduct, staysOpen }: CallOptions, cancel: () => void): void {
  if (conduct === 'StopsSending') request.write(body.subarray(0, body.length >> 1));
  else if (staysOpen) request.write(body);
  else request.end(body);
  if (conduct === 'Cancels') setTimeout(cancel, CANCEL_AFTER_MS);
}

/** Returns a function that gives the outcome so far. */
function receive(response: Readable, status: number, conduct: Conduct): () => Outcome {
  if (status >= 400) {
    let body = '';
    response.on('data', (chunk: Buffer) => {
      body = (body + chunk.toString()).slice(0, MAX_ERROR_CHARACTERS);
    });
    // Without the whole body, a gateway error cannot be classified.
    return () => (body.endsWith('}') || body.endsWith('\n') ? httpOutcome(status, body.trim()) : ABANDONED);
  }
  if (conduct === 'ReadsSlowly') {
    response.on('data', () => {
      response.pause();
      setTimeout(() => response.resume(), SLOW_READ_PAUSE_MS);
    });
  } else if (conduct !== 'StopsReading' && conduct !== 'Vanishes') response.resume();
  return () => OK;
}

/** A member may close a careless client's connection at any time. */
function ignore(): void {}
