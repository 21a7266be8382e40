/**
 * Defines gRPC methods. The method table (../methods.ts) maps each path to a method:
 *
 *     '/etcdserverpb.KV/Put': unary(decodePutRequest, encodePutResponse, (request, call) => …),
 *
 * The server never sees message types: a `Method` takes and returns bytes.
 */

import { mapEach } from '../../../platform/runtime/async-iteration.ts';
import type { Chunk } from '../../admission/chunk.ts';
import type { Bytes } from '../../admission/spliced-bytes.ts';
import { ProtoWriter } from '../proto/writer.ts';
import type { Call } from './call.ts';
import { Code, GrpcError } from './status.ts';

export type Decode<T> = (bytes: Buffer) => T;
/** Writes a message's fields in reverse order. See ../proto/writer.ts. */
export type Encode<T> = (writer: ProtoWriter, message: T) => void;

/**
 * Sends a message, and resolves when the connection can accept more. Does nothing after the client has disconnected.
 *
 * @param more further fields of the same message, already encoded, so that a large message need not be concatenated
 */
export type Send<T> = (message: T, more?: readonly Bytes[]) => Promise<void> | undefined;

/** A method takes messages without the five-byte gRPC prefix, and returns frames that include it. */
export type Method =
  /** The frame comes in chunks, so that a large response need not be concatenated. */
  | { readonly kind: 'Unary'; readonly run: (message: Buffer, call: Call) => Promise<Chunk[]> }
  /** Each request message gets one response, possibly out of order. */
  | { readonly kind: 'Pipelined'; readonly run: (message: Buffer, call: Call) => Promise<Buffer> }
  | {
      readonly kind: 'ServerStream';
      readonly run: (message: Buffer, call: Call, send: Send<Buffer>) => Promise<void>;
    }
  | {
      readonly kind: 'Bidi';
      /** `messages` ends when the client half-closes or disconnects. */
      readonly run: (messages: AsyncIterable<Buffer>, call: Call, send: Send<Buffer>) => Promise<void>;
    };

export type Methods = Readonly<Record<string, Method>>;

/** Measures the calls of a method table. */
export type CallMeter = {
  /** Returns the methods to serve instead of these. Must be called first, and only once. */
  attach(methods: Methods): Methods;
  /** @param clientVersion the `client-api-version` metadata */
  started(path: string, clientVersion?: string): void;
  ended(path: string, code: Code, seconds: number): void;
};

export function unary<Request, Response>(
  decode: Decode<Request>,
  encode: Encode<Response>,
  handle: (request: Request, call: Call) => Promise<Response>,
): Method {
  return {
    kind: 'Unary',
    run: async (message, call) => chunkedFrameOf(encode, await handle(decoded(decode, message), call)),
  };
}

/** The call succeeds when the client has half-closed and every message has a response. */
export function pipelined<Request, Response>(
  decode: Decode<Request>,
  encode: Encode<Response>,
  handle: (request: Request, call: Call) => Promise<Response>,
): Method {
  return {
    kind: 'Pipelined',
    run: async (message, call) => frameOf(encode, await handle(decoded(decode, message), call)),
  };
}

/** The call succeeds when `handle` resolves. Its responses must have no deferred chunks. */
export function serverStream<Request, Response>(
  decode: Decode<Request>,
  encode: Encode<Response>,
  handle: (request: Request, call: Call, send: Send<Response>) => Promise<void>,
): Method {
  return {
    kind: 'ServerStream',
    run: async (message, call, send) =>
      handle(decoded(decode, message), call, (response) => {
        const [first, ...more] = chunkedFrameOf(encode, response) as [Buffer, ...Bytes[]];
        return send(first, more);
      }),
  };
}

/** The call succeeds when `handle` resolves, even if the client is still sending. */
export function bidi<Request, Response>(
  decode: Decode<Request>,
  encode: Encode<Response>,
  handle: (requests: AsyncIterable<Request>, call: Call, send: Send<Response>) => Promise<void>,
): Method {
  return {
    kind: 'Bidi',
    run: (messages, call, send) =>
      handle(
        mapEach(messages, (message) => decoded(decode, message)),
        call,
        (response, more) => send(frameOf(encode, response, more), more),
      ),
  };
}

/** @throws GrpcError if the message is malformed */
export function decoded<T>(decode: Decode<T>, message: Buffer): T {
  try {
    return decode(message);
  } catch (error) {
    throw new GrpcError(Code.Internal, `grpc: error unmarshalling request: ${(error as Error).message}`);
  }
}

/** All methods share one writer, because encoding is synchronous. */
const writer = new ProtoWriter();

function frameOf<T>(encode: Encode<T>, message: T, more: readonly Bytes[] = []): Buffer {
  try {
    encode(writer, message);
    return writer.finishFrame(more.reduce((bytes, { length }) => bytes + length, 0));
  } catch (error) {
    writer.reset();
    throw error;
  }
}

function chunkedFrameOf<T>(encode: Encode<T>, message: T): Chunk[] {
  try {
    encode(writer, message);
    return writer.finishChunks();
  } catch (error) {
    writer.reset();
    throw error;
  }
}
