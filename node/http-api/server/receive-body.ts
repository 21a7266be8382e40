/**
 * Reads request bodies without middleware, so that limits apply before any bytes are read and needless copies are
 * avoided.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { BodyChunks } from '../../admission/body-chunks.ts';
import { creditBody } from '../../admission/body-pace.ts';
import { Upload } from '../../admission/upload.ts';
import { reserveBody } from '../../http2/port-sharing.ts';
import type { Call } from './call.ts';
import { bodyTooLarge, ClientGone } from './errors.ts';
import { DRAINABLE_BYTES, sendContinue } from './unread-body.ts';

type Receiver = Call & {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  receiveBodyInTurns(): void;
};

const empty = Buffer.alloc(0);

/** Implements `Call.readBody`. */
export function receiveBody(exchange: Receiver, maxBytes: number, costFactor = 1): Promise<Buffer> {
  const { request } = exchange;
  const declared = request.headers['content-length'];
  const isChunked = request.headers['transfer-encoding'] !== undefined;
  if (!isChunked && (declared === undefined || declared === '0')) return Promise.resolve(empty);
  const declaredBytes = Number(declared ?? 0);
  if (declaredBytes > maxBytes) throw bodyTooLarge(maxBytes);
  return collect(exchange, maxBytes, declaredBytes, costFactor);
}

function collect(exchange: Receiver, maxBytes: number, declaredBytes: number, costFactor: number): Promise<Buffer> {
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
      if (sizeBytes > maxBytes) return refuse(bodyTooLarge(maxBytes));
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
