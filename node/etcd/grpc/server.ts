/**
 * A gRPC server on top of node/http2/server.ts. This directory implements only what the etcd API needs: there are no
 * retries, and compressed messages are accepted but never sent.
 *
 *     const grpc = new GrpcServer({ methods, … });
 *     const server = new Http2Server({ service: grpc, … });
 */

import type { Admission } from '../../admission/admission.ts';
import { type Chunk, isInMemory } from '../../admission/chunk.ts';
import { SharedLimit } from '../../admission/shared-limit.ts';
import { streamChunks } from '../../admission/streamed-response.ts';
import { Transfer } from '../../admission/transfer.ts';
import { encodeHeaders } from '../../http2/hpack/encode.ts';
import type { RequestHead } from '../../http2/request-head.ts';
import type { Http2Service } from '../../http2/server.ts';
import type { Receiver, Stream } from '../../http2/stream.ts';
import { totalBytes } from '../../store/read/index.ts';
import { Call } from './call.ts';
import { MessageReader } from './message-reader.ts';
import type { Method, Methods } from './method.ts';
import { type PipelinedRequestHandler, PipelinedRequests } from './pipelined-requests.ts';
import { encodeTrailers, replyFailure, replyOnce, StreamReply } from './reply.ts';
import { Code, codeName, GrpcError } from './status.ts';
import { StreamingRequests } from './streaming-requests.ts';
import { parseTimeout } from './timeout.ts';
import { UnaryRequest, type UnaryRequestHandler } from './unary-request.ts';

export type GrpcLimits = {
  readonly maxMessageBytes: number;
  /** Maximum number of concurrent calls of all kinds. */
  readonly maxCalls: number;
  /** Maximum duration of a unary call, even if the client's timeout is longer. */
  readonly maxTimeoutMs: number;
};

export type GrpcServerOptions = {
  readonly methods: Methods;
  readonly admission: Admission;
  readonly limits: GrpcLimits;
  /** Runs before each call's handler. @throws any error that `errorOf` handles */
  readonly before: (call: Call, kind: Method['kind']) => void;
  /** Maps an error thrown by a handler to the error sent to the client. */
  readonly errorOf: (error: unknown, call: Call) => GrpcError;
  /** Called when a call of a known method arrives. */
  readonly onStart?: ((path: string, clientVersion?: string) => void) | undefined;
  /** Called with the status code and duration when a call of a known method ends. */
  readonly observe?: (path: string, code: Code, seconds: number) => void;
  /** The error that ends streaming calls at shutdown. */
  readonly stopped: GrpcError;
  /** Whether a streaming call is exempt from that, like a unary call. */
  readonly outlastsClose: (call: Call) => boolean;
  readonly tooMany: GrpcError;
  /** Replaces `tooMany` for streams and aborted responses. Clients retry after this error, but not after `tooMany`. */
  readonly overloaded: GrpcError;
};

/** The supported message encodings. An empty header means no compression. */
const ENCODINGS: ReadonlySet<string> = new Set(['', 'identity', 'gzip']);

/** The memory of a call's stream, promises and closures. */
const CALL_BYTES = 2048;
const POST_REQUIRED_TEXT = Buffer.from('gRPC requires the POST method.\n');
const POST_REQUIRED_HEADERS = encodeHeaders([
  [':status', '405'],
  ['content-type', 'text/plain'],
  ['content-length', String(POST_REQUIRED_TEXT.length)],
  ['allow', 'POST'],
]);

type Unary = Method & { readonly kind: 'Unary' };
type ServerStream = Method & { readonly kind: 'ServerStream' };
type Bidi = Method & { readonly kind: 'Bidi' };

export class GrpcServer implements Http2Service {
  readonly #options: GrpcServerOptions;
  readonly #methods: ReadonlyMap<string, Method>;
  readonly #streamingCalls = new Set<StreamReply>();
  readonly #calls: SharedLimit;
  readonly #unary: UnaryRequestHandler<Unary>;
  readonly #each: PipelinedRequestHandler;
  readonly #aborted: Buffer;
  #isClosing = false;

  constructor(options: GrpcServerOptions) {
    const { limits } = options;
    this.#options = options;
    this.#methods = new Map(Object.entries(options.methods));
    this.#calls = new SharedLimit('calls', () => limits.maxCalls);
    options.admission.limits.track('grpc_calls', () => this.#calls);
    this.#aborted = encodeTrailers(options.overloaded);
    this.#unary = this.#handlerOf((stream, call, method, message) => this.#runUnary(stream, call, method, message));
    this.#each = {
      maxMessageBytes: limits.maxMessageBytes,
      readerOf: this.#readerOf,
      ended: (call, reply, error) => this.#endReply(reply, call, error),
      closed: this.#callClosed,
    };
  }

  takes({ headers }: RequestHead): boolean {
    const contentType = headers['content-type'];
    return contentType !== undefined && isGrpc(contentType);
  }

  serve(stream: Stream): Receiver | null {
    const { headers, method: httpMethod, path } = stream.head;
    if (httpMethod !== 'POST') return new HttpRefusal(stream);
    stream.aborted = this.#aborted;
    const timeoutMs = parseTimeout(headers['grpc-timeout']);
    if (Number.isNaN(timeoutMs)) {
      return refuse(stream, new GrpcError(Code.Internal, 'malformed grpc-timeout'));
    }
    const { admission, limits } = this.#options;
    const encoding = headers['grpc-encoding'];
    if (!ENCODINGS.has(encoding ?? '')) return refuseEncoding(stream, encoding!);
    const method = this.#methods.get(path);
    if (method === undefined) return refuse(stream, this.#unknownMethod(path));
    const request = admission.begin(stream.session.client, path);
    request.isStream = method.kind !== 'Unary';
    try {
      return this.#start(stream, new Call(request, headers, stream, timeoutMs, limits.maxTimeoutMs), method);
    } catch (error) {
      // The stream has no receiver yet, which would end the request.
      request.end(codeName(Code.Internal));
      throw error;
    }
  }

  /** Ends current and future streaming calls, and lets other calls finish. */
  close(): void {
    this.#isClosing = true;
    for (const reply of this.#streamingCalls) reply.end(this.#options.stopped);
  }

  #start(stream: Stream, call: Call, method: Method): Receiver | null {
    const { before, errorOf, tooMany, overloaded } = this.#options;
    const { request } = call;
    this.#options.onStart?.(call.path, call.metadata('client-api-version'));
    if (!this.#calls.allows(request.client, 1)) {
      request.noteFailure({ limit: 'grpc_calls', message: `${this.#calls.used} calls are open` });
      return this.#fail(stream, call, method.kind === 'Unary' ? tooMany : overloaded);
    }
    try {
      request.hold(CALL_BYTES);
      before(call, method.kind);
    } catch (error) {
      return this.#fail(stream, call, errorOf(error, call));
    }
    const receiver = this.#receiverOf(stream, call, method);
    this.#calls.add(request.client, 1);
    return receiver;
  }

  #receiverOf(stream: Stream, call: Call, method: Method): Receiver {
    if (method.kind === 'Unary') return new UnaryRequest(stream, call, method, this.#unary);
    if (method.kind === 'Pipelined') {
      return new PipelinedRequests(stream, call, method, this.#startReply(stream, call), this.#each);
    }
    if (method.kind === 'ServerStream') return this.#serveServerStream(stream, call, method);
    return this.#serveBidi(stream, call, method);
  }

  readonly #callClosed = ({ request }: Call): void => {
    this.#calls.add(request.client, -1);
    request.end('Canceled');
  };

  readonly #readerOf = ({ request, encoding }: Call, fail: (error: Error) => void): MessageReader => {
    const { admission, limits } = this.#options;
    return new MessageReader(
      limits.maxMessageBytes,
      encoding,
      new Transfer(admission.memory, request.client, 'request', fail),
    );
  };

  #unknownMethod(path: string): GrpcError {
    const at = path.lastIndexOf('/');
    const [service, name] = [path.slice(1, at), path.slice(at + 1)];
    if (at <= 0) return new GrpcError(Code.Unimplemented, `malformed method name: ${JSON.stringify(path)}`);
    for (const known of this.#methods.keys()) {
      if (known.startsWith(`/${service}/`)) {
        return new GrpcError(Code.Unimplemented, `unknown method ${name} for service ${service}`);
      }
    }
    return new GrpcError(Code.Unimplemented, `unknown service ${service}`);
  }

  #runUnary(stream: Stream, call: Call, method: Unary, message: Buffer): void {
    method
      .run(message, call)
      .then(
        (chunks) => {
          call.request.responseBytes = totalBytes(chunks);
          if (!isInMemory(chunks)) return this.#streamUnary(stream, call, chunks);
          this.#end(call, Code.Ok);
          replyOnce(stream, chunks);
        },
        (error: unknown) => this.#fail(stream, call, this.#options.errorOf(error, call)),
      )
      .catch(call.request.client.contain);
  }

  #streamUnary(stream: Stream, call: Call, chunks: readonly Chunk[]): void {
    const reply = new StreamReply(stream, call.request);
    // The reply counts the bytes as it sends them.
    call.request.responseBytes = 0;
    streamChunks(chunks, call.request, this.#options.admission.clock, reply.send)
      .then(
        () => this.#endReply(reply, call, null),
        (error: unknown) => {
          const failure = this.#streamErrorOf(error, call);
          this.#end(call, failure.code);
          // The message is incomplete, so grpc-go would ignore the status and not retry.
          if (stream.isReadOnly && failure.code === Code.Unavailable) stream.refuse();
          else reply.end(failure);
        },
      )
      .catch(call.request.client.contain);
  }

  /** Ends a call that has not sent anything yet. */
  #fail(stream: Stream, call: Call, failure: GrpcError): null {
    this.#end(call, failure.code);
    replyFailure(stream, failure);
    return null;
  }

  #serveServerStream(stream: Stream, call: Call, method: ServerStream): Receiver {
    const handler = this.#handlerOf<ServerStream>((_stream, _call, { run }, message) => {
      const reply = this.#startReply(stream, call);
      this.#endReplyAfter(run(message, call, reply.send), reply, call);
    });
    return new UnaryRequest(stream, call, method, handler);
  }

  #serveBidi(stream: Stream, call: Call, method: Bidi): Receiver {
    const messages = new StreamingRequests(stream, call, this.#each);
    const reply = this.#startReply(stream, call);
    this.#endReplyAfter(method.run(messages, call, reply.send), reply, call);
    return messages;
  }

  #handlerOf<M>(take: UnaryRequestHandler<M>['take']): UnaryRequestHandler<M> {
    return {
      maxMessageBytes: this.#options.limits.maxMessageBytes,
      take,
      fail: (stream, call, error) => this.#fail(stream, call, this.#options.errorOf(error, call)),
      closed: this.#callClosed,
    };
  }

  #startReply(stream: Stream, call: Call): StreamReply {
    const reply = new StreamReply(stream, call.request);
    call.onAbort((reason) => reply.end(reason));
    if (this.#options.outlastsClose(call)) return reply;
    this.#streamingCalls.add(reply);
    stream.once('close', () => this.#streamingCalls.delete(reply));
    if (this.#isClosing) reply.end(this.#options.stopped);
    return reply;
  }

  #endReplyAfter(running: Promise<void>, reply: StreamReply, call: Call): void {
    running
      .then(
        () => this.#endReply(reply, call, null),
        (error: unknown) => this.#endReply(reply, call, error),
      )
      .catch(call.request.client.contain);
  }

  /** @param error the failure; null on success */
  #endReply(reply: StreamReply, call: Call, error: unknown): void {
    const failure = error === null ? null : this.#streamErrorOf(error, call);
    this.#end(call, failure === null ? Code.Ok : failure.code);
    reply.end(failure);
  }

  #streamErrorOf(error: unknown, call: Call): GrpcError {
    const { errorOf, tooMany, overloaded } = this.#options;
    const failure = errorOf(error, call);
    return failure.code === tooMany.code && failure.message === tooMany.message ? overloaded : failure;
  }

  /** Call before sending the response, which takes over the request's memory. */
  #end(call: Call, code: Code): void {
    call.request.end(codeName(code));
    this.#options.observe?.(call.path, code, call.request.durationMs / 1000);
  }
}

function isGrpc(contentType: string): boolean {
  const rest = contentType.startsWith('application/grpc') ? contentType['application/grpc'.length] : '-';
  return rest === undefined || rest === '+' || rest === ';';
}

// Responds with an error and ignores any further data from the client.

function refuse(stream: Stream, error: GrpcError): null {
  replyFailure(stream, error);
  return null;
}

function refuseEncoding(stream: Stream, encoding: string): null {
  const message = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`;
  replyFailure(stream, new GrpcError(Code.Unimplemented, message), [['grpc-accept-encoding', 'identity,gzip']]);
  return null;
}

/** Rejects a non-POST request with HTTP 405, once the request has been received. */
class HttpRefusal implements Receiver {
  readonly #stream: Stream;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  data(): void {}

  end(): void {
    this.#stream.sendHeaders(POST_REQUIRED_HEADERS);
    void this.#stream.send(POST_REQUIRED_TEXT);
    this.#stream.finish();
  }

  closed(): void {}
}
