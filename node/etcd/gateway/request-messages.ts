/** Reads the requests of a gateway call, and converts each to protobuf only when the call's method needs it. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { pullEach } from '../../../platform/runtime/async-iteration.ts';
import { decodeDocument } from '../../../platform/text/utf8.ts';
import { BodyChunks } from '../../admission/body-chunks.ts';
import { creditBody } from '../../admission/body-pace.ts';
import type { ClientRequest } from '../../admission/client-request.ts';
import { type JsonDocument, parseWithinBudget } from '../../admission/json-cost.ts';
import { Upload } from '../../admission/upload.ts';
import { reserveBody } from '../../http2/port-sharing.ts';
import { etcdError } from '../errors.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import { parseDocument, splitDocuments } from './json-documents.ts';
import { encodeJson } from './json-messages.ts';

const EMPTY_MESSAGE = Buffer.alloc(0);
const MESSAGES_PER_TURN = 64;

export class RequestMessages {
  readonly #typeName: string;
  readonly #request: ClientRequest;

  constructor(typeName: string, request: ClientRequest) {
    this.#typeName = typeName;
    this.#request = request;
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
      for await (const chunk of incoming.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        chunks.push(chunk);
        bytes += chunk.length;
        if (bytes > maxBytes) throw etcdError('requestTooLarge', 'request_size');
        creditBody(incoming, chunk.length);
        upload.advance(chunk.length);
        upload.resize(bytes);
        if (!incoming.complete) await this.#request.takeInputTurn();
      }
    } catch (error) {
      void this.#discardBody(incoming);
      throw error;
    } finally {
      upload.resize(0);
    }
    upload.complete(bytes);
    return chunks.take();
  }

  /** The message of a call that takes only one. As in etcd, the rest of the body is ignored. */
  async readFirst(incoming: IncomingMessage, response: ServerResponse, maxBytes: number): Promise<Buffer> {
    const body = await this.readBody(incoming, response, maxBytes);
    await this.#request.takeInputTurn();
    const [document] = documentsOf(body);
    return document === undefined ? EMPTY_MESSAGE : this.#convert(document);
  }

  /** The messages in a body, or in the messages of a WebSocket. */
  parseEach(bodies: AsyncIterable<Buffer>, signal: AbortSignal): AsyncIterable<Buffer> {
    const source = bodies[Symbol.asyncIterator]();
    let documents: Iterator<JsonDocument> | null = null;
    let count = 0;
    const openNextBody = async (): Promise<Iterator<JsonDocument> | null> => {
      const body = await source.next();
      if (body.done) return null;
      await this.#request.takeInputTurn();
      return documentsOf(body.value);
    };
    const pull = async (): Promise<Buffer | null> => {
      if (++count % MESSAGES_PER_TURN === 0) await this.#request.takeInputTurn();
      for (;;) {
        documents ??= await openNextBody();
        // A body can hold a million messages, which can outlast their call.
        if (documents === null || signal.aborted) return null;
        const document = documents.next();
        if (!document.done) return this.#convert(document.value);
        documents = null;
      }
    };
    return pullEach(pull, () => source.return?.());
  }

  /** Unread bytes would block the connection's next request, and a client that reads only after it has sent everything. */
  async #discardBody(incoming: IncomingMessage): Promise<void> {
    try {
      for await (const _ of incoming) await this.#request.takeInputTurn();
    } catch {
      // The client has disconnected.
    }
  }

  #convert(document: JsonDocument): Buffer | Promise<Buffer> {
    return parseWithinBudget(this.#request, document, () => {
      const json = orInvalidArgument(() => parseDocument(document.text));
      return encodeJson(this.#typeName, json);
    });
  }
}

function documentsOf(body: Buffer): IterableIterator<JsonDocument> {
  return splitDocuments(orInvalidArgument(() => decodeDocument(body, 'the request body')));
}

function orInvalidArgument<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new GrpcError(Code.InvalidArgument, (error as Error).message);
  }
}
