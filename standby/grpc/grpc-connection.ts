/** A minimal gRPC client for `quorate follow`, benchmarks and tests: unary calls, and streams with backpressure. */
import { once } from 'node:events';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type SecureClientSessionOptions,
} from 'node:http2';
import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import { outgoingTlsOptions } from '../../client/tls-options.ts';
import { MessageReader } from '../../node/etcd/grpc/message-reader.ts';
import { Code, GrpcError } from '../../node/etcd/grpc/status.ts';
import { type ReflectedCodec, reflected } from '../../node/etcd/proto/reflected.ts';
import { ProtoWriter } from '../../node/etcd/proto/writer.ts';

/** This limit is high because a server that does not fragment watch responses sends a whole revision at once. */
const MAX_MESSAGE_BYTES = 1 << 30;
/** The flow-control window. Node's default of 64 KiB would throttle a distant source. */
const WINDOW_BYTES = 8 << 20;
const CONNECT_TIMEOUT_MS = 5_000;
/**
 * Pings detect a server that has died without closing the connection. etcd closes a connection that sends pings more
 * often than every five seconds, or that sends them without an open stream.
 */
const PING_INTERVAL_MS = 10_000;

/** An idle timeout samples the socket, and fires late by at most one sample. */
const SAMPLES_PER_TIMEOUT = 50;

/** The service and method, such as `etcdserverpb.KV/Range`, with the types of its request and its replies. */
export type Method = { readonly path: string; readonly request: string; readonly reply: string };

/** A method of etcd's API whose messages are named after `type`, such as `PutRequest` and `PutResponse` for `Put`. */
export function etcdMethod(path: string, type: string): Method {
  return {
    path: `etcdserverpb.${path}`,
    request: `etcdserverpb.${type}Request`,
    reply: `etcdserverpb.${type}Response`,
  };
}

type Headers = Readonly<Record<string, string>>;

type ConnectionOptions = {
  /** Whether to close the connection when the server stalls. Pass false to measure a stall. */
  readonly detectsSilence?: boolean;
  /** What a call's timeout limits: its whole duration, or the time in which the connection receives nothing. */
  readonly timeouts?: 'Total' | 'Idle';
};

export type Stream<Request, Reply> = {
  send(request: Request): void;
  /** Half-closes the stream. Some servers respond only then. */
  endRequests(): void;
  /** The response messages. The iteration ends when the call ends, and throws a GrpcError if the call fails. */
  readonly replies: AsyncGenerator<Reply, void, undefined>;
  close(): void;
};

export class GrpcConnection {
  readonly #url: string;
  readonly #session: ClientHttp2Session;
  readonly #pings: NodeJS.Timeout | undefined;
  readonly #timeouts: 'Total' | 'Idle';
  #openStreams = 0;
  #isPinging = false;

  /** @throws GrpcError `Unavailable` */
  static async open(
    url: string,
    tls: SecureClientSessionOptions,
    { detectsSilence = true, timeouts = 'Total' }: ConnectionOptions = {},
  ): Promise<GrpcConnection> {
    const session = connect(url, { ...outgoingTlsOptions(tls), settings: { initialWindowSize: WINDOW_BYTES } });
    try {
      await once(session, 'connect', detectsSilence ? { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) } : {});
    } catch (error) {
      session.destroy();
      const cause = error as Error;
      const why = cause.name === 'AbortError' ? 'no response' : cause.message;
      throw new GrpcError(Code.Unavailable, `cannot connect to ${url}: ${why}`);
    }
    return new GrpcConnection(url, session, { detectsSilence, timeouts });
  }

  private constructor(
    url: string,
    session: ClientHttp2Session,
    { detectsSilence, timeouts }: Required<ConnectionOptions>,
  ) {
    this.#timeouts = timeouts;
    this.#url = url;
    this.#session = session;
    session.setLocalWindowSize(WINDOW_BYTES);
    // Each stream reports a broken connection itself.
    session.on('error', () => undefined);
    if (detectsSilence) this.#pings = setInterval(() => this.#ping(), PING_INTERVAL_MS).unref();
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  /** @throws GrpcError, with `ResourceExhausted` as soon as the response announces more than `maxBytes` */
  async call<Request extends object, Reply extends object>(
    method: Method,
    request: Request,
    headers: Headers,
    timeoutMs: number,
    maxBytes?: number,
  ): Promise<Reply> {
    return codecOf<Reply>(method.reply).decode(await this.callUndecoded(method, request, headers, timeoutMs, maxBytes));
  }

  /** Like `call`, but returns the response undecoded. It uses event listeners, which are cheaper than `stream()`. */
  callUndecoded(
    method: Method,
    request: object,
    headers: Headers,
    timeoutMs: number,
    maxBytes?: number,
  ): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const frame = frameOf(method.request, request);
      const stream = this.#post(method, headers);
      const status = statusOf(stream);
      const messages = messageReader(maxBytes);
      let reply: Buffer | null = null;
      let broken: Error | null = null;
      const fail = (error: Error): void => {
        broken = error;
        reject(error);
        stream.close(constants.NGHTTP2_CANCEL);
      };
      const timer = this.#startTimer(() => {
        fail(new GrpcError(Code.DeadlineExceeded, `${this.#url}: no response within ${timeoutMs} ms`));
      }, timeoutMs);
      stream.on('data', (chunk: Buffer) => {
        if (reply !== null || broken !== null || status() !== null) return;
        try {
          messages.push(chunk);
          reply = messages.next();
        } catch (error) {
          fail(error as Error);
        }
      });
      stream.on('error', (error: Error) => {
        broken = error;
      });
      stream.on('close', () => {
        clearTimeout(timer);
        const error = status();
        if (error !== null) reject(error);
        else if (reply !== null) resolve(reply);
        else if (broken !== null) reject(brokenConnection(this.#url, broken));
        else reject(new GrpcError(Code.Unavailable, `${method.path} returned no response`));
      });
      stream.end(frame);
    });
  }

  stream<Request extends object, Reply extends object>(method: Method, headers: Headers): Stream<Request, Reply> {
    const http2 = this.#post(method, headers);
    // Attach the listener immediately: an error before the first read would otherwise crash the process.
    http2.on('error', () => undefined);
    return {
      send: (message) => void http2.write(frameOf(method.request, message)),
      replies: read(this.#url, http2, codecOf<Reply>(method.reply), statusOf(http2)),
      endRequests: () => void http2.end(),
      close: () => http2.close(),
    };
  }

  /**
   * Makes a plain GET request on this connection. Returns null if the server rejects it.
   * @throws GrpcError `Unavailable`
   */
  async get(path: string, timeoutMs: number, credentials: Headers = {}): Promise<string | null> {
    const stream = this.#request({ ':method': 'GET', ':path': path, ...credentials });
    stream.on('error', () => undefined);
    const timeout = new AbortController();
    const { signal } = timeout;
    const timer = this.#startTimer(() => timeout.abort(), timeoutMs);
    try {
      const [headers] = (await once(stream, 'response', { signal })) as [IncomingHttpHeaders];
      const status = Number(headers[':status']);
      if (status >= 500) throw new Error(`HTTP ${status}`);
      return status === 200 ? await text(addAbortSignal(signal, stream)) : null;
    } catch (error) {
      // A server that only speaks gRPC may reset the stream.
      if (this.isOpen && (error as NodeJS.ErrnoException).code === 'ERR_HTTP2_STREAM_ERROR') return null;
      throw new GrpcError(Code.Unavailable, `GET ${this.#url}${path} failed: ${(error as Error).message}`);
    } finally {
      clearTimeout(timer);
      stream.close();
    }
  }

  #post({ path }: Method, headers: Headers): ClientHttp2Stream {
    return this.#request({
      ':method': 'POST',
      ':path': `/${path}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...headers,
    });
  }

  #request(headers: OutgoingHttpHeaders): ClientHttp2Stream {
    if (!this.isOpen) throw new GrpcError(Code.Unavailable, `the connection to ${this.#url} was closed`);
    this.#openStreams += 1;
    return this.#session.request(headers).once('close', () => {
      this.#openStreams -= 1;
    });
  }

  close(): void {
    clearInterval(this.#pings);
    this.#session.destroy();
  }

  /**
   * An idle timeout observes the socket instead of the stream: on a narrow link, a small response or the
   * acknowledgment of a ping waits behind the data of other streams.
   */
  #startTimer(onTimeout: () => void, timeoutMs: number): NodeJS.Timeout {
    if (this.#timeouts === 'Total') return setTimeout(onTimeout, timeoutMs);
    let seenBytes = this.#session.socket.bytesRead;
    let idleSamples = 0;
    const timer = setInterval(() => {
      const bytes = this.#session.destroyed ? seenBytes : this.#session.socket.bytesRead;
      idleSamples = bytes === seenBytes ? idleSamples + 1 : 0;
      seenBytes = bytes;
      if (idleSamples < SAMPLES_PER_TIMEOUT) return;
      clearInterval(timer);
      onTimeout();
    }, timeoutMs / SAMPLES_PER_TIMEOUT);
    return timer;
  }

  #ping(): void {
    if (!this.isOpen) return clearInterval(this.#pings);
    // Node cancels a ping if too many are unacknowledged.
    if (this.#openStreams === 0 || this.#isPinging) return;
    this.#isPinging = true;
    const silence = this.#startTimer(() => this.close(), PING_INTERVAL_MS).unref();
    this.#session.ping((error) => {
      this.#isPinging = false;
      clearTimeout(silence);
      if (error !== null) this.close();
    });
  }
}

/** Shared by all frames, because each writer allocates a 16 KiB buffer. */
const writer = new ProtoWriter();
const codecs = new Map<string, ReflectedCodec<object>>();

function codecOf<Message extends object>(type: string): ReflectedCodec<Message> {
  if (!codecs.has(type)) codecs.set(type, reflected(type));
  return codecs.get(type) as unknown as ReflectedCodec<Message>;
}

function frameOf(type: string, message: object): Buffer {
  codecOf(type).encode(writer, message);
  return writer.finishFrame();
}

function messageReader(maxBytes = MAX_MESSAGE_BYTES): MessageReader {
  return new MessageReader(maxBytes, 'identity');
}

/** Returns a function that yields the error that the server has reported so far, or null. */
function statusOf(stream: ClientHttp2Stream): () => GrpcError | null {
  let status: GrpcError | null = null;
  const take = (headers: IncomingHttpHeaders): void => {
    status ??= errorIn(headers);
  };
  stream.on('response', take);
  stream.on('trailers', take);
  return () => status;
}

function brokenConnection(url: string, cause: Error): GrpcError {
  return new GrpcError(Code.Unavailable, `the connection to ${url} broke: ${cause.message}`);
}

async function* read<Reply extends object>(
  url: string,
  stream: ClientHttp2Stream,
  codec: ReflectedCodec<Reply>,
  status: () => GrpcError | null,
): AsyncGenerator<Reply, void, undefined> {
  const messages = messageReader();
  try {
    for await (const chunk of stream) {
      messages.push(chunk as Buffer);
      for (let message = messages.next(); message !== null; message = messages.next()) yield codec.decode(message);
    }
  } catch (error) {
    if (error instanceof GrpcError) throw error;
    throw status() ?? brokenConnection(url, error as Error);
  }
  const ended = status();
  if (ended !== null) throw ended;
}

/** The error in the headers or trailers, or null. */
function errorIn(headers: IncomingHttpHeaders): GrpcError | null {
  const { ':status': httpStatus, 'grpc-status': code, 'grpc-message': message } = headers;
  if (httpStatus !== undefined && Number(httpStatus) !== 200) {
    return new GrpcError(Code.Unavailable, `the endpoint does not serve gRPC (HTTP ${httpStatus})`);
  }
  if (code === undefined || code === '0') return null;
  return new GrpcError(Number(code) as Code, decodeURIComponent(String(message ?? '')));
}
