/** The call that a handler answers, as far as the handler may know it. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { certificateNameOf } from '../../server/auth/certificate-name.ts';
import type { Encoding } from './message-reader.ts';
import { Code, deadlineExceeded, GrpcError } from './status.ts';

/** The part of a stream of HTTP/2, or of a response of HTTP/1.1, that a call needs. */
export type CallStream = {
  /** Whether the call is answered, or the caller has gone. */
  readonly destroyed: boolean;
  readonly session?: { readonly socket: Socket } | undefined;
  readonly socket?: Socket | null | undefined;
  once(event: 'close', listener: () => void): unknown;
};

/** Metadata by name, in lower case. */
export type Metadata = Readonly<Record<string, string | readonly string[] | undefined>>;

export class Call {
  readonly path: string;
  /** The time until the caller gives up, or the server's own limit for a request, whichever is sooner. */
  readonly timeoutMs: number;
  /** When the call began. Like the deadline it is a time of `performance.now()`. */
  readonly startedMs: number = performance.now();
  /** When the caller gives up; null when it waits for ever. */
  readonly deadlineMs: number | null;
  /** The most bytes of one message to the caller, where a method may join what it has to say. */
  maxReplyBytes: number = 64 << 20;
  /** Whoever serves the call may keep something here that must last as long as the call. */
  kept: unknown = null;
  readonly #headers: Metadata;
  readonly #stream: CallStream;
  #controller: AbortController | null = null;
  #onAbort: ((reason: GrpcError) => void)[] | null = null;
  #reason: GrpcError | null = null;
  #timer: NodeJS.Timeout | null = null;

  /** @param callerTimeoutMs how long the caller waits; null when it has set no limit */
  constructor(path: string, headers: Metadata, stream: CallStream, callerTimeoutMs: number | null, limitMs: number) {
    this.path = path;
    this.timeoutMs = callerTimeoutMs === null ? limitMs : Math.min(callerTimeoutMs, limitMs);
    this.deadlineMs = callerTimeoutMs === null ? null : this.startedMs + callerTimeoutMs;
    this.#headers = headers;
    this.#stream = stream;
  }

  /** The value of a piece of metadata. One that came more than once has its values joined by commas. */
  metadata(name: string): string | undefined {
    const value = this.#headers[name];
    return typeof value === 'object' ? value.join(',') : value;
  }

  /** Binary metadata travels as base64 under a name that ends in `-bin`; padding may be missing. */
  binaryMetadata(name: `${string}-bin`): Buffer | undefined {
    const value = this.metadata(name);
    return value === undefined ? undefined : Buffer.from(value, 'base64');
  }

  /** How the caller's messages are compressed. The server has already refused methods that it does not know. */
  get encoding(): Encoding {
    return this.#headers['grpc-encoding'] === 'gzip' ? 'gzip' : 'identity';
  }

  /** The token with which the caller shows what user it is. */
  get token(): string | undefined {
    return this.metadata('token') ?? this.metadata('authorization')?.replace(/^Bearer +/i, '');
  }

  /** The common name of the caller's certificate, if our authority has issued one. */
  get certificateName(): string | null {
    return certificateNameOf(this.#stream.session?.socket);
  }

  /** OpenSSL's name for why the caller's certificate counts for nothing; null where it counts, or none was shown. */
  get certificateRefusal(): string | null {
    const socket = this.#stream.session?.socket as Partial<TLSSocket> | undefined;
    if (socket?.authorized !== false || socket.getPeerCertificate?.()?.subject === undefined) return null;
    return String(socket.authorizationError);
  }

  /** The connection that the call came by; null once that has gone. */
  get socket(): Socket | null {
    return this.#stream.session?.socket ?? this.#stream.socket ?? null;
  }

  /** The time that is left until the caller gives up; infinite when it waits for ever. */
  get maxWaitMs(): number {
    return this.deadlineMs === null ? Number.POSITIVE_INFINITY : this.deadlineMs - performance.now();
  }

  get isOver(): boolean {
    return this.#stream.destroyed;
  }

  get isPastDeadline(): boolean {
    return this.deadlineMs !== null && performance.now() >= this.deadlineMs;
  }

  /**
   * Calls the listener once: when the caller has gone, at its deadline, or by `cancel`. While the call is not over, its
   * caller can still be told the reason.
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
    this.#timer = setTimeout(() => this.#abort(deadlineExceeded()), leftMs);
  }

  /** An `AbortSignal` for the same moment as `onAbort`, which costs less. */
  get signal(): AbortSignal {
    if (this.#controller === null) {
      const controller = new AbortController();
      this.#controller = controller;
      this.onAbort((reason) => controller.abort(reason));
    }
    return this.#controller.signal;
  }

  /** Ends a streaming call: whoever waits for its end gets this error as the reason. */
  cancel(error: GrpcError): void {
    if (this.#onAbort !== null) this.#abort(error);
  }

  #abort(reason: GrpcError): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    if (this.#timer !== null) clearTimeout(this.#timer);
    const listeners = this.#onAbort;
    this.#onAbort = null;
    if (listeners !== null) for (const listener of listeners) listener(reason);
  }
}

/** One error serves all streams: it comes with each that closes, and its stack would say nothing. */
const GONE = new GrpcError(Code.Canceled, 'context canceled');
