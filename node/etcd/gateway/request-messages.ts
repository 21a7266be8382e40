/** Reads the requests of a gateway call, and converts each to protobuf only when the call's method needs it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { BodyChunks } from '../../admission/body-chunks.ts';
import { creditBody } from '../../admission/body-pace.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import { type JsonDocument, parseWithinBudget } from '../../admission/json-cost.ts';
import type { Scheduler } from '../../admission/scheduler.ts';
import { Upload } from '../../admission/upload.ts';
import { reserveBody } from '../../http2/port-sharing.ts';
import { documentText } from '../../text/utf8.ts';
import { etcdError } from '../errors.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import { parseDocument, splitDocuments } from './json-documents.ts';
import { encodeJson } from './json-messages.ts';

const EMPTY_MESSAGE = Buffer.alloc(0);
const MESSAGES_PER_TURN = 64;

export class RequestMessages {
  readonly #typeName: string;
  readonly #request: ClientRequest;
  readonly #scheduler: Scheduler;

  constructor(typeName: string, request: ClientRequest, scheduler: Scheduler) {
    this.#typeName = typeName;
    this.#request = request;
    this.#scheduler = scheduler;
  }

  async readBody(incoming: IncomingMessage, response: ServerResponse, maxBytes: number): Promise<Buffer> {
    const upload = new Upload(this.#request, () => {
      incoming.destroy();
      // This marks the call as canceled. Otherwise the failed read would be logged as an internal error.
      response.destroy();
    });
    const chunks = new BodyChunks();
    let bytes = 0;
    try {
      if (Number(incoming.headers['content-length']) <= maxBytes) await reserveBody(incoming, upload);
      if (incoming.headers.expect !== undefined) response.writeContinue();
      for await (const chunk of incoming as AsyncIterable<Buffer>) {
        chunks.push(chunk);
        bytes += chunk.length;
        if (bytes > maxBytes) throw etcdError('requestTooLarge', 'request_size');
        creditBody(incoming, chunk.length);
        upload.advance(chunk.length);
        upload.resize(bytes);
        if (!incoming.complete) await this.#takeTurn();
      }
    } finally {
      upload.resize(0);
    }
    upload.complete(bytes);
    return chunks.take();
  }

  /** The message of a call that takes only one. As in etcd, the rest of the body is ignored. */
  async readFirst(incoming: IncomingMessage, response: ServerResponse, maxBytes: number): Promise<Buffer> {
    const body = await this.readBody(incoming, response, maxBytes);
    await this.#takeTurn();
    const [document] = documentsOf(body);
    return document === undefined ? EMPTY_MESSAGE : this.#convert(document);
  }

  /** The messages in a body, or in the messages of a WebSocket. */
  async *parseEach(
    bodies: Iterable<Buffer> | AsyncIterable<Buffer>,
    signal: AbortSignal,
  ): AsyncGenerator<Buffer, void, undefined> {
    for await (const body of bodies) {
      await this.#takeTurn();
      let count = 0;
      for (const document of documentsOf(body)) {
        yield this.#convert(document);
        if (++count % MESSAGES_PER_TURN === 0) await this.#takeTurn();
        // A body can hold a million messages, which can outlast their call.
        if (signal.aborted) return;
      }
    }
  }

  #convert(document: JsonDocument): Buffer | Promise<Buffer> {
    return parseWithinBudget(this.#request, document, () => {
      const json = orInvalidArgument(() => parseDocument(document.text));
      return encodeJson(this.#typeName, json);
    });
  }

  #takeTurn(): Promise<void> | undefined {
    return this.#scheduler.turn(this.#request.client);
  }
}

function documentsOf(body: Buffer): Iterable<JsonDocument> {
  return splitDocuments(orInvalidArgument(() => documentText(body, 'the request body')));
}

function orInvalidArgument<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new GrpcError(Code.InvalidArgument, (error as Error).message);
  }
}
