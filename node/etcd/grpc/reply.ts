/** Sends the response of a call: headers, messages, and trailers with the status. */

import type { ClientRequest } from '../../admission/client-request.ts';
import type { Bytes } from '../../admission/spliced-bytes.ts';
import { encodeHeaders } from '../../http2/hpack/encode.ts';
import type { Stream } from '../../http2/stream.ts';
import { Code, encodeMessage, type GrpcError } from './status.ts';

type Headers = readonly (readonly [name: string, value: string])[];

const HEADERS: Headers = [
  [':status', '200'],
  ['content-type', 'application/grpc'],
];
// These are identical for all successful responses, so encode them once.
const OK_HEADERS = encodeHeaders(HEADERS);
const OK_TRAILERS = encodeHeaders(trailersOf(Code.Ok, ''));
const OK_TRAILERS_ONLY = encodeHeaders([...HEADERS, ...trailersOf(Code.Ok, '')]);

/** Sends a successful response with one message. */
export function replyOnce(stream: Stream, chunks: readonly Bytes[]): void {
  if (stream.destroyed) return;
  stream.sendHeaders(OK_HEADERS);
  for (const chunk of chunks) void stream.send(chunk);
  stream.finish(OK_TRAILERS);
}

/** Sends a trailers-only error response. Nothing may have been sent before. */
export function replyFailure(stream: Stream, { code, message }: GrpcError, more: Headers = []): void {
  if (stream.destroyed) return;
  stream.finish(encodeHeaders([...HEADERS, ...more, ...trailersOf(code, message)]));
}

/** A streaming response: any number of messages, then the status. */
export class StreamReply {
  readonly #stream: Stream;
  readonly #request: ClientRequest;
  #isEnded = false;

  constructor(stream: Stream, request: ClientRequest) {
    this.#request = request;
    this.#stream = stream;
  }

  /** Sends a frame. Under backpressure, returns a promise that resolves when more can be sent. */
  readonly send = (frame: Bytes, more: readonly Bytes[] = []): Promise<void> | undefined => {
    if (this.#isEnded) return undefined;
    if (!this.#stream.hasSentHeaders) this.#stream.sendHeaders(OK_HEADERS);
    this.#request.responseBytes += more.reduce((bytes, { length }) => bytes + length, frame.length);
    let hasCapacity = this.#stream.send(frame);
    for (const chunk of more) hasCapacity = this.#stream.send(chunk);
    return hasCapacity;
  };

  /** @param error the failure; null on success */
  end(error: GrpcError | null): void {
    const stream = this.#stream;
    if (this.#isEnded) return;
    this.#isEnded = true;
    if (stream.destroyed) return;
    if (stream.hasSentHeaders) stream.finish(error === null ? OK_TRAILERS : encodeTrailers(error));
    else if (error === null) stream.finish(OK_TRAILERS_ONLY);
    else replyFailure(stream, error);
  }
}

/** The trailers of a call that fails after part of its response was sent. */
export function encodeTrailers({ code, message }: GrpcError): Buffer {
  return encodeHeaders(trailersOf(code, message));
}

/** As in etcd, an empty message is sent too. The Erlang client eetcd matches exactly this pair. */
function trailersOf(code: Code, message: string): Headers {
  return [
    ['grpc-status', String(code)],
    ['grpc-message', encodeMessage(message)],
  ];
}
