/**
 * Reads request bodies without middleware, so that limits apply before any bytes are read and needless copies are
 * avoided.
 */

import type { z } from 'zod';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { decodeDocument, NotUtf8 } from '../../../platform/text/utf8.ts';
import { BodyChunks } from '../../admission/body-chunks.ts';
import { creditBody } from '../../admission/body-pace.ts';
import { parseWithinBudget, scanDocument } from '../../admission/json-cost.ts';
import { Upload } from '../../admission/upload.ts';
import { reserveBody } from '../../http2/port-sharing.ts';
import { ClientGone, invalid } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { DRAINABLE_BYTES, sendContinue } from './unread-body.ts';

const empty = Buffer.alloc(0);
/** The copies of a JSON body: its parsed strings, and the keys and values that are decoded from them. */
const JSON_COPIES = 2;
/** An error quotes the unknown fields, which can fill the whole body. */
const MAX_PROBLEMS_LENGTH = 4096;

/**
 * Reads a request's body. Throws `too_large`, `overloaded`, or `ClientGone`.
 * @param costFactor the memory that each byte needs, including its parsed form
 */
export function readBody(exchange: Exchange, maxBytes: number, costFactor = 1): Promise<Buffer> {
  const { request } = exchange;
  const declared = request.headers['content-length'];
  const isChunked = request.headers['transfer-encoding'] !== undefined;
  if (!isChunked && (declared === undefined || declared === '0')) return Promise.resolve(empty);
  const declaredBytes = Number(declared ?? 0);
  if (declaredBytes > maxBytes) throw tooLarge(maxBytes);
  return collect(exchange, maxBytes, declaredBytes, costFactor);
}

function collect(exchange: Exchange, maxBytes: number, declaredBytes: number, costFactor: number): Promise<Buffer> {
  const { request, response, clientRequest } = exchange;
  return new Promise((resolve, reject) => {
    let chunks = new BodyChunks();
    let sizeBytes = 0;
    let isRefused = false;
    const refuse = (error: unknown): void => {
      isRefused = true;
      chunks = new BodyChunks();
      upload.resize(0);
      reject(error);
    };
    if (request.destroyed) throw new ClientGone();
    const upload = new Upload(clientRequest, refuse);
    const take = (chunk: Buffer): void => {
      sizeBytes += chunk.length;
      if (isRefused) {
        if (sizeBytes > DRAINABLE_BYTES) request.destroy();
        return;
      }
      if (sizeBytes > maxBytes) return refuse(tooLarge(maxBytes));
      try {
        creditBody(request, chunk.length);
        upload.advance(chunk.length);
        upload.resize(Math.max(declaredBytes, sizeBytes));
        chunks.push(chunk);
      } catch (error) {
        refuse(error);
      }
    };
    const receive = (): void => {
      upload.resize(declaredBytes);
      sendContinue(request, response);
      request.on('data', take);
      exchange.api.uploads.track(request, response);
      if (!request.complete) exchange.receiveBodyInTurns();
    };
    request.on('end', () => {
      if (isRefused) return;
      try {
        upload.complete(sizeBytes);
        resolve(chunks.take());
      } catch (error) {
        refuse(error);
      }
    });
    request.on('close', () => {
      if (!request.readableEnded) refuse(new ClientGone());
    });
    // An error means that the client disconnected. A 'close' event follows and is handled above.
    request.on('error', () => undefined);
    try {
      const waiting = reserveBody(request, upload, costFactor);
      if (waiting === undefined) receive();
      else waiting.then(receive).catch(refuse);
    } catch (error) {
      refuse(error);
    }
  });
}

/**
 * @param decode validates the parsed body, whose objects are charged only until it returns
 * @param ifEmpty the value to use for an empty body; if undefined, an empty body is an error
 */
export async function readJson<T>(
  exchange: Exchange,
  decode: (json: unknown) => T,
  ifEmpty?: unknown,
  maxBytes: number = exchange.api.limits.maxJsonBytes,
): Promise<{ body: Buffer; decoded: T }> {
  const body = await readBody(exchange, maxBytes, 1 + JSON_COPIES);
  if (body.length === 0) {
    if (ifEmpty === undefined) throw invalid('the request body is empty; it must be JSON');
    return { body, decoded: decode(ifEmpty) };
  }
  await exchange.takeTurn();
  exchange.clientRequest.hold(JSON_COPIES * body.length);
  const text = orInvalid(() => decodeDocument(body, 'the request body'));
  const parse = (): T => decode(orInvalid(() => JSON.parse(text)));
  return { body, decoded: await parseWithinBudget(exchange.clientRequest, scanDocument(text), parse) };
}

function orInvalid<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (error instanceof NotUtf8) throw invalid(error.message);
    throw invalid(`the request body is not JSON: ${(error as Error).message}`);
  }
}

/** Reads a JSON body and validates it against a schema. The error names the invalid fields. */
export async function readBodyAs<T>(
  exchange: Exchange,
  schema: z.ZodType<T>,
  ifEmpty?: unknown,
  maxBytes?: number,
): Promise<T> {
  return (await readJson(exchange, (json) => validate(json, schema), ifEmpty, maxBytes)).decoded;
}

function validate<T>(json: unknown, schema: z.ZodType<T>): T {
  const parsed = schema.safeParse(json);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map(({ path, message }) => `${['body', ...path].join('.')}: ${message}`);
  throw invalid(problems.join('; ').slice(0, MAX_PROBLEMS_LENGTH));
}

function tooLarge(maxBytes: number): RequestError {
  return new RequestError('too_large', `the request body is larger than ${maxBytes} bytes`);
}
