/** Clients for gRPC, the JSON gateway and its WebSockets that keep the details that client libraries hide. */
import { type ClientHttp2Stream, constants } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { WebSocket } from 'ws';
import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import { Exchange, type Headers, type Request } from './exchange.ts';
import type { Rpc } from './rpcs.ts';
import type { Server } from './server.ts';

export type Transport = 'gRPC' | 'POST' | 'WebSocket';

export function transportsOf({ gatewayPaths, streamsResponses }: Rpc): Transport[] {
  if (gatewayPaths.length === 0) return ['gRPC'];
  return streamsResponses ? ['gRPC', 'POST', 'WebSocket'] : ['gRPC', 'POST'];
}

export function openExchange(server: Server, transport: Transport, rpc: Rpc, headers: Headers = {}): Exchange {
  const Client = { gRPC: GrpcExchange, POST: PostExchange, WebSocket: WebSocketExchange }[transport];
  return new Client(server, rpc, headers);
}

const PREFIX_BYTES = 5;

class GrpcExchange extends Exchange {
  readonly #rpc: Rpc;
  readonly #stream: ClientHttp2Stream;
  readonly #cancellation = new AbortController();
  #unread = Buffer.alloc(0);

  constructor({ session }: Server, rpc: Rpc, headers: Headers) {
    super();
    this.#rpc = rpc;
    const head = { ':method': 'POST', ':path': rpc.grpcPath, 'content-type': 'application/grpc', te: 'trailers' };
    this.#stream = session
      .request({ ...head, ...headers }, { signal: this.#cancellation.signal })
      .on('response', ({ ':status': status, ...fields }, flags) => {
        Object.assign(this.seen, { status, headers: fields });
        if (flags & constants.NGHTTP2_FLAG_END_STREAM) this.noteEnd('trailers only');
      })
      .on('trailers', (trailers) => Object.assign(this.seen, { trailers }))
      .on('data', (data: Buffer) => this.#receive(data))
      .on('end', () => this.noteEnd('complete'))
      .on('error', () => this.noteEnd(`reset ${this.#stream.rstCode}`));
  }

  send(request: Request): this {
    const type = this.#rpc.requestType;
    const bytes = Buffer.isBuffer(request) ? request : type.encode(type.fromObject(request)).finish();
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(bytes.length, 1);
    this.#stream.write(Buffer.concat([prefix, bytes]));
    return this;
  }

  halfClose(): this {
    this.#stream.end();
    return this;
  }

  protected abort(): void {
    this.#cancellation.abort();
  }

  #receive(data: Buffer): void {
    const type = this.#rpc.responseType;
    this.#unread = Buffer.concat([this.#unread, data]);
    while (this.#unread.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + this.#unread.readUInt32BE(1);
      if (this.#unread.length < end) return;
      const message = type.decode(this.#unread.subarray(PREFIX_BYTES, end));
      this.#unread = this.#unread.subarray(end);
      this.noteMessage(type.toObject(message, { longs: String, bytes: String, enums: String }));
    }
  }
}

/** Sends bytes as they are, and parses an HTTP/1.1 response. Node's client would hide the chunk boundaries. */
export class Http1Exchange extends Exchange {
  readonly #socket: Socket;
  readonly #isStream: boolean;
  #unread = '';
  #line = '';

  constructor({ url }: Server, isStream = false) {
    super();
    this.#isStream = isStream;
    this.#socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port), noDelay: true })
      .setEncoding('latin1')
      .on('data', (data) => this.#receive(String(data)))
      .on('error', () => {})
      .on('close', () => this.#finish('disconnected'));
  }

  send(request: Request): this {
    this.#socket.write(textOf(request));
    return this;
  }

  halfClose(): this {
    return this;
  }

  protected abort(): void {
    this.#socket.destroy();
  }

  #receive(data: string): void {
    this.#unread += data;
    if (this.seen.status === null) {
      const head = /^HTTP\/1\.[01] (\d+).*?\r\n\r\n/s.exec(this.#unread);
      if (head === null) return;
      Object.assign(this.seen, { status: Number(head[1]), headers: fieldsOf(head[0]) });
      this.#unread = this.#unread.slice(head[0].length);
    }
    if (this.seen.headers['transfer-encoding'] === 'chunked') return this.#readChunks();
    this.#line = this.#unread;
    if (this.#line.length >= Number(this.seen.headers['content-length'])) this.#finish('complete');
  }

  #readChunks(): void {
    while (this.#unread.includes('\r\n')) {
      const start = this.#unread.indexOf('\r\n') + 2;
      const end = start + Number.parseInt(this.#unread, 16);
      if (end === start && this.#unread.endsWith('\r\n\r\n')) {
        this.seen.trailers = fieldsOf(this.#unread);
        return this.#finish('complete');
      }
      if (end === start || this.#unread.length < end + 2) return;
      const chunk = this.#unread.slice(start, end);
      this.#unread = this.#unread.slice(end + 2);
      this.#line += chunk;
      if (!this.#isStream) continue;
      // etcd sends the line end of a large document in a chunk of its own.
      if (chunk !== '\n' && 'text' in messageOf(chunk)) this.seen.isMisframed = true;
      const lines = this.#line.split('\n');
      this.#line = lines.pop()!;
      for (const line of lines) this.noteMessage(messageOf(line));
    }
  }

  #finish(end: string): void {
    if (this.#line !== '') this.noteMessage(messageOf(this.#line));
    this.#line = '';
    this.noteEnd(end);
  }
}

/** Sends the whole request at the half-close, as HTTP libraries do. */
class PostExchange extends Http1Exchange {
  #body = '';
  #isSent = false;

  constructor(server: Server, rpc: Rpc, headers: Headers) {
    super(server, rpc.streamsResponses);
    const fields = Object.entries({ host: 'localhost', ...headers }).map(([name, value]) => `${name}: ${value}\r\n`);
    super.send(Buffer.from(`POST ${rpc.gatewayPaths[0]} HTTP/1.1\r\n${fields.join('')}`));
  }

  override send(request: Request): this {
    this.#body += textOf(request);
    return this;
  }

  override halfClose(): this {
    this.#isSent = true;
    return super.send(Buffer.from(`content-length: ${Buffer.byteLength(this.#body)}\r\n\r\n${this.#body}`));
  }

  /** Breaks off an unsent request in its body, so that the cancellation reaches the gateway. */
  protected override abort(): void {
    if (!this.#isSent) super.send(Buffer.from('content-length: 2\r\n\r\n{'));
    super.abort();
  }
}

class WebSocketExchange extends Exchange {
  readonly #socket: WebSocket;

  constructor({ url }: Server, rpc: Rpc, { 'sec-websocket-protocol': protocols, ...headers }: Headers) {
    super();
    this.#socket = new WebSocket(url + rpc.gatewayPaths[0], protocols?.split(', '), { headers })
      .on('upgrade', (response) => Object.assign(this.seen, { status: 101, headers: response.headers }))
      .on('unexpected-response', (_request, response) => {
        Object.assign(this.seen, { status: response.statusCode, headers: response.headers });
        this.noteEnd('refused');
      })
      .on('message', (data: Buffer, isBinary) => {
        const message = messageOf(String(data));
        if (isBinary || 'text' in message) this.seen.isMisframed = true;
        this.noteMessage(message);
      })
      .on('error', () => {})
      .on('close', (code) => this.noteEnd(`close ${code}`));
  }

  send(request: Request): this {
    if (this.#socket.readyState === WebSocket.CONNECTING) this.#socket.once('open', () => this.send(request));
    else this.#socket.send(textOf(request));
    return this;
  }

  halfClose(): this {
    return this;
  }

  protected abort(): void {
    this.#socket.terminate();
  }
}

function textOf(request: Request): string {
  return Buffer.isBuffer(request) ? String(request) : JSON.stringify(request);
}

function messageOf(text: string): Message {
  try {
    return JSON.parse(text);
  } catch {
    return { text };
  }
}

function fieldsOf(block: string): Headers {
  return Object.fromEntries(
    [...block.matchAll(/^([\w-]+): *(.*)$/gm)].map(([, name, value]) => [name!.toLowerCase(), value!]),
  );
}
