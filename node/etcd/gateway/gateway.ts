/**
 * etcd's JSON gateway: the gRPC methods as JSON, over HTTP/1.1 and WebSockets. It runs before the HTTP API, which
 * receives all other requests:
 *
 *     if (!gateway.serve(request, response)) api.listener(request, response);
 */

import { type IncomingHttpHeaders, type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http';
import { isInMemory } from '../../admission/chunk.ts';
import type { Client } from '../../admission/client.ts';
import { SharedLimit } from '../../admission/shared-limit.ts';
import type { Bytes } from '../../admission/spliced-bytes.ts';
import { streamChunks } from '../../admission/streamed-response.ts';
import { Http1Output } from '../../http2/http1-output.ts';
import { clientConnectionOf, requestOverheadBytes } from '../../http2/port-sharing.ts';
import { isCrossOrigin } from '../../http2/same-origin.ts';
import { isUpgradable } from '../../http2/websocket-handshake.ts';
import { totalBytes } from '../../store/read/index.ts';
import type { EtcdContext } from '../context.ts';
import { errorOf, etcdError } from '../errors.ts';
import { Call, type Metadata } from '../grpc/call.ts';
import type { Method, Methods } from '../grpc/method.ts';
import { Code, codeName, GrpcError } from '../grpc/status.ts';
import { parseTimeout } from '../grpc/timeout.ts';
import { healthResponse } from './health.ts';
import { chunkConverter, messageToJson, responseToJson } from './json-response.ts';
import { RequestMessages } from './request-messages.ts';
import { type GatewayRoute, gatewayRoutes } from './routes.ts';
import { LineOutput, type StreamOutput } from './stream-output.ts';

export type GatewayOptions = {
  readonly etcd: EtcdContext;
  readonly methods: Methods;
  /** Rejects cross-origin browser requests. */
  readonly assertSameOrigin: (headers: IncomingHttpHeaders) => void;
  /** Runs before each call's method. @throws any error that `errorOf` handles */
  readonly before: (call: Call, kind: Method['kind']) => void;
  readonly onStart?: ((path: string, clientVersion?: string) => void) | undefined;
  /** Called when a call ends. */
  readonly observe: (path: string, code: Code, seconds: number) => void;
  readonly log: (error: unknown, path: string) => void;
};

type Unary = Extract<Method, { readonly kind: 'Unary' }>;

/** Size of the gRPC prefix in the frames that methods return. */
const FRAME_HEAD_BYTES = 5;
/** How many times larger JSON is than protobuf, because of base64, field names and quotes. */
const JSON_OVERHEAD = 2;
/** Maximum size of the events that a watch combines into one message. */
const MAX_JOINED_BYTES = 4 << 20;

/**
 * The only HTTP paths that are served with `--enable-grpc-gateway=false`, as in etcd. Quorate's `/v1` API and web
 * console are blocked too, because they would expose the same data as the gateway.
 */
const MONITORING_URL = /^\/(?:health|metrics|version|(?:livez|readyz)(?:\/\w+)?)(?:\?|$)/;

const METADATA_PREFIX = 'grpc-metadata-';
/** The headers that are metadata without that prefix too. */
const PLAIN_METADATA = ['authorization', 'token', 'client-api-version'];

const JSON_HEADERS = { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' };
/** Maps gRPC codes to HTTP statuses as grpc-gateway does. */
const HTTP_STATUSES: Readonly<Record<Code, number>> = {
  [Code.Ok]: 200,
  [Code.Canceled]: 499,
  [Code.Unknown]: 500,
  [Code.InvalidArgument]: 400,
  [Code.DeadlineExceeded]: 504,
  [Code.NotFound]: 404,
  [Code.AlreadyExists]: 409,
  [Code.PermissionDenied]: 403,
  [Code.ResourceExhausted]: 429,
  [Code.FailedPrecondition]: 400,
  [Code.Aborted]: 409,
  [Code.OutOfRange]: 400,
  [Code.Unimplemented]: 501,
  [Code.Internal]: 500,
  [Code.Unavailable]: 503,
  [Code.DataLoss]: 500,
  [Code.Unauthenticated]: 401,
};

export class Gateway {
  readonly #options: GatewayOptions;
  readonly #open = new Set<StreamOutput>();
  readonly #calls: SharedLimit;

  constructor(options: GatewayOptions) {
    this.#options = options;
    this.#calls = new SharedLimit('calls', () => options.etcd.limits.maxCalls);
    options.etcd.member.admission.limits.track('gateway_calls', () => this.#calls);
  }

  /** Serves a request. Returns false if it is not for the gateway, which includes OPTIONS on any path. */
  serve(request: IncomingMessage, response: ServerResponse): boolean {
    if (!this.#options.etcd.policies.grpcGateway && !MONITORING_URL.test(request.url ?? '')) {
      fail(response, 404, Code.NotFound, 'Not Found: --enable-grpc-gateway=false turns off the JSON APIs');
      return true;
    }
    if (request.method === 'OPTIONS') return false;
    const [path = '', query] = (request.url ?? '').split('?', 2);
    if (path === '/health') {
      const { status, body } = healthResponse(this.#options.etcd, new URLSearchParams(query));
      send(response, status, body);
      return true;
    }
    const name = /^\/+v3(?:beta)?\/(.*)$/.exec(path)?.[1];
    if (name === undefined ? path === '//version' : path.includes('//')) {
      // Clients send this if their endpoint ends with a slash. Some read the version first, to choose the API's prefix.
      const location = path.replace(/\/+/g, '/') + request.url!.slice(path.length);
      response.writeHead(307, { location, 'content-length': 0 }).end();
      return true;
    }
    if (name === undefined) return false;
    this.#closeIfMoving(response);
    const client = this.#options.etcd.member.admission.clients.of(clientConnectionOf(request));
    this.#respond(name, client, request, response).catch(client.contain);
    return true;
  }

  /** Ends watches and other streams at shutdown. */
  endStreams(): void {
    for (const output of this.#open) output.end(JSON.stringify(streamErrorBody(etcdError('stopped'))));
    this.#open.clear();
  }

  #closeIfMoving(response: ServerResponse): void {
    if (!response.headersSent && this.#options.etcd.mover.isMoving) response.setHeader('Connection', 'close');
  }

  async #respond(name: string, client: Client, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { etcd, methods, assertSameOrigin, before, observe, log } = this.#options;
    const route = gatewayRoutes.get(name);
    const method = route === undefined ? undefined : methods[route.method];
    if (route === undefined || method === undefined) return fail(response, 404, Code.NotFound, 'Not Found');
    const isWebSocket = method.kind !== 'Unary' && isUpgradable(request);
    if (request.method !== 'POST' && !isWebSocket) return fail(response, 405, Code.Unimplemented, 'Method Not Allowed');
    const timeoutMs = parseTimeout(request.headers['grpc-timeout'] as string | undefined);
    if (Number.isNaN(timeoutMs)) return fail(response, 400, Code.InvalidArgument, 'malformed grpc-timeout');
    const { admission } = etcd.member;
    const call = new Call(
      admission.begin(client, route.method),
      metadataOf(request.headers),
      response,
      timeoutMs,
      etcd.limits.requestTimeoutMs,
    );
    call.request.isStream = method.kind !== 'Unary';
    call.isCrossOrigin = isCrossOrigin(request.headers);
    // Converting a message to JSON blocks the event loop, so limit its size.
    call.maxReplyBytes = Math.max(MAX_JOINED_BYTES, etcd.limits.maxRequestBytes * 2);
    this.#calls.add(client, 1);
    response.once('close', () => {
      this.#calls.add(client, -1);
      call.request.end('Canceled');
    });
    let code: Code = Code.Ok;
    let output: StreamOutput | null = null;
    let bodyOf = errorBody;
    try {
      this.#options.onStart?.(route.method, call.metadata('client-api-version'));
      assertSameOrigin(request.headers);
      if (!this.#calls.allows(client, 0)) throw etcdError('tooManyRequests', 'gateway_calls');
      call.request.hold(requestOverheadBytes(request));
      const messages = new RequestMessages(route.request, call.request);
      const maxBytes = etcd.limits.maxRequestBytes * JSON_OVERHEAD;
      if (isWebSocket) {
        const { acceptWebSocket } = await import('./websocket.ts');
        before(call, method.kind);
        const stream = acceptWebSocket(request, call, admission.scheduler, maxBytes);
        output = stream;
        return await this.#runStream(method, route, messages.parseEach(stream, call.signal), call, output);
      }
      if (method.kind === 'Unary') {
        const message = await messages.readFirst(request, response, maxBytes);
        before(call, method.kind);
        return await this.#runUnary(method, route, message, call, response);
      }
      const requests =
        method.kind === 'ServerStream'
          ? only(await messages.readFirst(request, response, maxBytes))
          : messages.parseEach(only(await messages.readBody(request, response, maxBytes)), call.signal);
      bodyOf = streamErrorBody;
      before(call, method.kind);
      output = new LineOutput(response, call.request);
      await this.#runStream(method, route, requests, call, output);
    } catch (error) {
      if (response.destroyed) {
        code = Code.Canceled;
        return;
      }
      const refusal = errorOf(error, call, log);
      code = refusal.code;
      // The call may have waited since before the move, and its retry must not reuse the connection.
      this.#closeIfMoving(response);
      if (output?.hasStarted) output.end(JSON.stringify(streamErrorBody(refusal)));
      else if (!response.headersSent) send(response, HTTP_STATUSES[refusal.code], bodyOf(refusal));
      // Only a broken connection can signal that a single document is incomplete.
      else response.destroy();
    } finally {
      if (output !== null) this.#open.delete(output);
      call.request.end(codeName(code));
      observe(route.method, code, call.request.durationMs / 1000);
    }
  }

  async #runUnary(
    method: Unary,
    route: GatewayRoute,
    message: Buffer,
    call: Call,
    response: ServerResponse,
  ): Promise<void> {
    const output = new Http1Output(response, this.#options.etcd.member.admission.memory, call.request.client);
    const chunks = await method.run(message, call);
    chunks[0] = (chunks[0] as Buffer).subarray(FRAME_HEAD_BYTES);
    if (!isInMemory(chunks)) {
      const toJson = chunkConverter(route.response, totalBytes(chunks));
      response.writeHead(200, JSON_HEADERS).write('{');
      await streamChunks(chunks, call.request, this.#options.etcd.member.admission.clock, (chunk) => {
        const text = toJson(chunk);
        call.request.responseBytes += text.length;
        return output.write(text);
      });
      return void response.end();
    }
    const body = await responseToJson(route.response, chunks, call.request);
    if (response.destroyed) return;
    call.request.responseBytes = totalBytes(body);
    // The response takes over the request's memory.
    call.request.end(codeName(Code.Ok));
    response.writeHead(200, { ...JSON_HEADERS, 'content-length': call.request.responseBytes });
    output.end(body).catch(call.request.client.contain);
  }

  async #runStream(
    method: Exclude<Method, Unary>,
    route: GatewayRoute,
    messages: AsyncIterable<Buffer>,
    call: Call,
    output: StreamOutput,
  ): Promise<void> {
    this.#open.add(output);
    const { signal } = call;
    const sendOne = (frame: Buffer, more: readonly Bytes[] = []): Promise<void> | undefined => {
      if (output.isEnded || signal.aborted) return undefined;
      const text = `{"result":${messageToJson(route.response, [frame.subarray(FRAME_HEAD_BYTES), ...more])}}`;
      call.request.responseBytes += text.length;
      return output.send(text);
    };
    if (method.kind === 'ServerStream') {
      const message = await firstOf(messages);
      // The call keeps its message, which a WebSocket no longer charges.
      call.request.hold(message?.length ?? 0);
      if (message !== null) await method.run(message, call, sendOne);
    } else if (method.kind === 'Pipelined') {
      const { client, budget } = call.request;
      for await (const message of messages) {
        await sendOne(await method.run(message, call));
        client.noteServed(budget.clock.nowMs());
      }
    } else await method.run(messages, call, sendOne);
    if (call.isOver) return;
    // Without an error, an aborted stream would look complete.
    signal.throwIfAborted();
    output.end();
  }
}

async function* only(message: Buffer): AsyncGenerator<Buffer, void, undefined> {
  yield message;
}

async function firstOf(messages: AsyncIterable<Buffer>): Promise<Buffer | null> {
  for await (const message of messages) return message;
  return null;
}

/** As in etcd, the header `Grpc-Metadata-NAME` is the metadata `NAME`. A token in `Authorization` takes precedence. */
function metadataOf(headers: IncomingHttpHeaders): Metadata {
  const metadata = Object.fromEntries(
    Object.keys(headers)
      .filter((name) => name.startsWith(METADATA_PREFIX))
      .map((name) => [name.slice(METADATA_PREFIX.length), headers[name]]),
  );
  for (const name of PLAIN_METADATA) metadata[name] = headers[name] ?? metadata[name];
  // A browser cannot set headers on a WebSocket, so it offers the subprotocols `Bearer` and its token.
  const offered = headers['sec-websocket-protocol']?.match(/^Bearer, *(\S+)$/)?.[1];
  metadata['token'] = headers.authorization?.replace(/^Bearer +/i, '') ?? metadata['token'] ?? offered;
  return metadata;
}

function fail(response: ServerResponse, status: number, code: Code, message: string): void {
  send(response, status, errorBody(new GrpcError(code, message)));
}

function send(response: ServerResponse, status: number, body: object): void {
  if (response.destroyed) return;
  const text = JSON.stringify(body);
  // HTTP requires a challenge with this status, and some clients fail without one.
  if (status === 401) response.setHeader('www-authenticate', 'Bearer');
  response.writeHead(status, { ...JSON_HEADERS, 'content-length': Buffer.byteLength(text) }).end(text);
}

/**
 * The error body of a unary call. etcd 3.6 sends `code` and `message`, and 3.5 also sent the text as `error`. Clients
 * of both versions are in use, so the body has the fields of both.
 */
function errorBody({ code, message }: GrpcError): object {
  return { error: message, code, message, details: [] };
}

/** The last document of a failed stream. Like `errorBody`, it has the fields of both etcd 3.5 and 3.6. */
function streamErrorBody({ code, message }: GrpcError): object {
  const status = HTTP_STATUSES[code];
  const former = { grpc_code: code, http_code: status, http_status: STATUS_CODES[status] ?? '' };
  return { error: { code, message, details: [], ...former } };
}
