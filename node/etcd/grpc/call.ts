/** A handler's view of a gRPC call. */

import type { Socket } from 'node:net';
import { systemClock, type Timer } from '../../../platform/runtime/clock.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import { certificateOf } from '../../http2/client-certificate.ts';
import type { Encoding } from './message-reader.ts';
import { Code, deadlineExceeded, GrpcError } from './status.ts';

/** The part of an HTTP/2 stream or HTTP/1.1 response that a call needs. */
export type CallStream = {
  /** Whether the call has completed or the client has disconnected. */
  readonly destroyed: boolean;
  isReadOnly?: boolean;
  readonly session?: { readonly socket: Socket } | undefined;
  /** A response has no socket of its own while it waits behind an earlier one. Its request always has. */
  readonly req?: { readonly socket: Socket };
  once(event: 'close', listener: () => void): unknown;
};

/** Metadata by lowercase name. */
export type Metadata = Readonly<Record<string, string | readonly string[] | undefined>>;

/**
 * etcd's JSON gateway ignores certificates, and its clients log in when they are refused. These calls are the exception,
 * because the HTTP API has no equivalent through which the CLI could use an administrator's certificate.
 */
const GATEWAY_CALLS_BY_CERTIFICATE = /^\/etcdserverpb\.(?:Auth\/|Maintenance\/Alarm$)/;

export class Call {
  readonly request: ClientRequest;
  readonly path: string;
  /** The client's timeout, capped at the server's request timeout. */
  readonly timeoutMs: number;
  /** The client's deadline on the `performance.now()` clock, or null if it set none. */
  readonly deadlineMs: number | null;
  /** Maximum response message size, for methods that combine results into one message. */
  maxReplyBytes: number = 64 << 20;
  /** State that the handler keeps for the duration of the call. */
  kept: unknown = null;
  /** Whether a web page of another origin made the call, as `--cors` may allow. */
  isCrossOrigin = false;
  readonly #headers: Metadata;
  readonly #stream: CallStream;
  #controller: AbortController | null = null;
  #onAbort: ((reason: GrpcError) => void)[] | null = null;
  #reason: GrpcError | null = null;
  #timer: Timer | null = null;

  /** @param callerTimeoutMs the client's timeout, or null if it set none */
  constructor(
    request: ClientRequest,
    headers: Metadata,
    stream: CallStream,
    callerTimeoutMs: number | null,
    limitMs: number,
  ) {
    this.request = request;
    this.path = request.method;
    if (callerTimeoutMs !== null) request.maxQueuedMs = callerTimeoutMs;
    this.timeoutMs = callerTimeoutMs === null ? limitMs : Math.min(callerTimeoutMs, limitMs);
    this.deadlineMs = callerTimeoutMs === null ? null : performance.now() + callerTimeoutMs;
    this.#headers = headers;
    this.#stream = stream;
  }

  /** Lets the client repeat the call if its response is cut short. Never call it for a write. */
  markReadOnly(): void {
    this.#stream.isReadOnly = true;
  }

  get isReadOnly(): boolean {
    return this.#stream.isReadOnly === true;
  }

  /** Returns a metadata value. Repeated values are joined with commas. */
  metadata(name: string): string | undefined {
    const value = this.#headers[name];
    return typeof value === 'object' ? value.join(',') : value;
  }

  /** The compression of request messages. The server has already rejected unsupported encodings. */
  get encoding(): Encoding {
    return this.#headers['grpc-encoding'] === 'gzip' ? 'gzip' : 'identity';
  }

  /** The caller's auth token. */
  get token(): string | undefined {
    return this.metadata('token') ?? this.metadata('authorization')?.replace(/^Bearer +/i, '');
  }

  /** Records for the log that the caller's token, if it has one, was rejected. */
  noteRejectedToken(reason: string): void {
    const { token } = this;
    if (token !== undefined) this.request.authFailure = { kind: 'Token', token, reason };
  }

  /** The common name of the client certificate, if the client CA issued it. */
  get certificateName(): string | null {
    // A browser presents its user's certificate on behalf of any page.
    if (this.isCrossOrigin) return null;
    return this.isGrpc || GATEWAY_CALLS_BY_CERTIFICATE.test(this.path) ? certificateOf(this).user : null;
  }

  /** The OpenSSL error code for a gRPC client's rejected certificate. Null if the certificate is valid or absent. */
  get certificateRefusal(): string | null {
    const certificate = certificateOf(this);
    return this.isGrpc && certificate.kind === 'Refused' ? certificate.code : null;
  }

  /** The socket that the call arrived on, or null for a simulated call. */
  get socket(): Socket | null {
    return (this.#stream.session ?? this.#stream.req)?.socket ?? null;
  }

  /** The time left until the client's deadline, or infinity if it set none. */
  get maxWaitMs(): number {
    return this.deadlineMs === null ? Number.POSITIVE_INFINITY : this.deadlineMs - performance.now();
  }

  /** False for a call through the JSON gateway. */
  get isGrpc(): boolean {
    return this.#stream.session !== undefined;
  }

  get isOver(): boolean {
    return this.#stream.destroyed;
  }

  get isPastDeadline(): boolean {
    return this.deadlineMs !== null && performance.now() >= this.deadlineMs;
  }

  /**
   * Calls the listener once, on client disconnect, deadline or `cancel`. If the call is still open, the reason can be
   * sent to the client.
   */
  onAbort(listener: (reason: GrpcError) => void): void {
    if (this.#reason !== null) {
      listener(this.#reason);
      return;
    }
    if (this.#onAbort !== null) {
      this.#onAbort.push(listener);
      return;
    }
    this.#onAbort = [listener];
    if (this.isOver) {
      this.#abort(GONE);
      return;
    }
    this.#stream.once('close', () => this.#abort(GONE));
    if (this.deadlineMs === null) return;
    const leftMs = Math.max(0, this.deadlineMs - performance.now());
    this.#timer = systemClock.after(leftMs, () => this.#abort(deadlineExceeded()));
  }

  /** Calls the listener when the response has been sent or the client has disconnected. */
  onClose(listener: () => void): void {
    this.#stream.once('close', listener);
  }

  /** The equivalent of `onAbort` as an `AbortSignal`. `onAbort` is cheaper. */
  get signal(): AbortSignal {
    if (this.#controller === null) {
      const controller = new AbortController();
      this.#controller = controller;
      this.onAbort((reason) => controller.abort(reason));
    }
    return this.#controller.signal;
  }

  /** Cancels a streaming or waiting call, with this error as the abort reason. */
  cancel(error: GrpcError): void {
    if (this.#onAbort !== null) this.#abort(error);
  }

  #abort(reason: GrpcError): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    this.#timer?.cancel();
    const listeners = this.#onAbort;
    this.#onAbort = null;
    if (listeners !== null) for (const listener of listeners) this.request.client.guard(listener)(reason);
  }
}

/**
 * The abort reason when a stream closes. One instance is shared, because every closing stream needs it and its stack
 * trace is useless.
 */
const GONE = new GrpcError(Code.Canceled, 'context canceled');

/** Waits for an operation that cannot be canceled. Rejects with the abort reason if the call is aborted first. */
export async function untilAborted<T>(waiting: Promise<T>, call: Call): Promise<T> {
  const { signal } = call;
  const aborted = Promise.withResolvers<never>();
  const onAbort = (): void => aborted.reject(signal.reason as Error);
  if (signal.aborted) onAbort();
  else signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([waiting, aborted.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
