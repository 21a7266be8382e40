/**
 * A gRPC client for tests that need control of the HTTP/2 session, or that violate the protocol. It shares no framing
 * code with the server. Other callers use standby/grpc/grpc-connection.ts.
 */
import { once } from 'node:events';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
} from 'node:http2';
import type { TestContext } from 'node:test';
import { withDeadline } from '../../../test/harness/with-deadline.ts';
import { reflected } from '../proto/reflected.ts';
import { ProtoWriter } from '../proto/writer.ts';

// biome-ignore lint/suspicious/noExplicitAny: tests access arbitrary response fields
export type Message = Record<string, any>;

export type Outcome = {
  readonly code: number;
  readonly message: string;
  readonly replies: readonly Message[];
};

export class GrpcClient {
  readonly session: ClientHttp2Session;

  private constructor(session: ClientHttp2Session) {
    this.session = session;
  }

  static async connect(t: TestContext, url: string, options: object = {}): Promise<GrpcClient> {
    const session = connect(url, options);
    session.on('error', () => {});
    t.after(() => session.destroy());
    await once(session, 'connect');
    return new GrpcClient(session);
  }

  /** Makes a unary call. Rejects with `code message` if the call fails. */
  async call(path: string, types: readonly [string, string], request: Message): Promise<Message> {
    const outcome = await this.outcome(path, types, request);
    if (outcome.code !== 0) throw new Error(`${outcome.code} ${outcome.message}`);
    return outcome.replies[0]!;
  }

  async outcome(
    path: string,
    types: readonly [string, string],
    request: Message,
    headers: OutgoingHttpHeaders = {},
  ): Promise<Outcome> {
    const stream = this.open(path, types, headers);
    stream.send(request);
    stream.end();
    return stream.ended;
  }

  open(path: string, types: readonly [string, string], headers: OutgoingHttpHeaders = {}): GrpcStream {
    const stream = this.session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...headers,
    });
    return new GrpcStream(stream, types);
  }
}

export class GrpcStream {
  readonly http2: ClientHttp2Stream;
  readonly ended: Promise<Outcome>;
  readonly replies: Message[] = [];
  readonly #requestType: string;
  #wake: () => void = () => {};
  #taken = 0;
  #isEnded = false;

  constructor(stream: ClientHttp2Stream, [requestType, replyType]: readonly [string, string]) {
    this.http2 = stream;
    this.#requestType = requestType;
    const codec = reflected<Message>(replyType);
    const status = { code: -1, message: '' };
    const take = (headers: IncomingHttpHeaders): void => {
      if (headers['grpc-status'] === undefined) return;
      status.code = Number(headers['grpc-status']);
      status.message = decodeURIComponent((headers['grpc-message'] as string | undefined) ?? '');
    };
    let bytes = Buffer.alloc(0);
    stream.on('response', (headers) => {
      if (headers[':status'] !== 200) status.message = `HTTP ${headers[':status']}`;
      take(headers);
    });
    stream.on('trailers', take);
    stream.on('data', (chunk: Buffer) => {
      bytes = Buffer.concat([bytes, chunk]);
      while (bytes.length >= 5 && bytes.length >= 5 + bytes.readUInt32BE(1)) {
        const end = 5 + bytes.readUInt32BE(1);
        this.replies.push(codec.decode(bytes.subarray(5, end)));
        bytes = bytes.subarray(end);
      }
      this.#wake();
    });
    stream.on('error', () => {});
    this.ended = new Promise((resolve) => {
      stream.on('close', () => {
        this.#isEnded = true;
        this.#wake();
        resolve({ ...status, replies: this.replies });
      });
    });
  }

  send(message: Message): void {
    this.http2.write(frame(this.#requestType, message));
  }

  end(): void {
    this.http2.end();
  }

  /** Returns the next reply. Rejects if the call ends first. */
  async next(): Promise<Message> {
    const reply = await this.nextOrEnd();
    if (reply === null) throw new Error(`the call ended: ${JSON.stringify(await this.ended, bigintsAsText)}`);
    return reply;
  }

  /** Returns the next reply, or null if the call ends first. Rejects if neither happens in time. */
  async nextOrEnd(): Promise<Message | null> {
    for (;;) {
      const reply = this.replies[this.#taken];
      if (reply !== undefined) {
        this.#taken += 1;
        return reply;
      }
      if (this.#isEnded) return null;
      const change = Promise.withResolvers<void>();
      this.#wake = change.resolve;
      await withDeadline(`reply ${this.#taken + 1} to a ${this.#requestType}`, change.promise);
    }
  }
}

export function frame(type: string, message: Message): Buffer {
  const writer = new ProtoWriter();
  reflected<Message>(type).encode(writer, message);
  return writer.finishFrame();
}

function bigintsAsText(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? value.toString() : value;
}
