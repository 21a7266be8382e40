/**
 * The part of `fetch` that the client uses, on `node:http`. Loading the real `fetch` and compiling its WebAssembly
 * parser takes half of a short command's CPU time.
 *
 * The transport is chosen before a request is sent, and nothing here sends it again. Only the client retries, because
 * only it knows whether a write can be repeated.
 */
import type { IncomingMessage } from 'node:http';
import { json, text } from 'node:stream/consumers';
import { ACCEPTS_CACHE_OPTION } from '../../client/calls/caching.ts';
import { LARGE_BODY_BYTES } from '../../client/calls/uplink.ts';
import { continueInFetch, isFetchUntouched } from './real-fetch.ts';
import { type ClientInit, sendRequest, toFetchCause } from './send-request.ts';

/** Sends small, plain HTTP requests until something loads or replaces the real `fetch`. */
export const lightFetch: typeof fetch = Object.assign(
  ((url: string, init: ClientInit) =>
    isSmallAndPlain(url, init) && isFetchUntouched() ? fetchWithNodeHttp(url, init) : fetch(url, init)) as typeof fetch,
  { [ACCEPTS_CACHE_OPTION]: true },
);

function isSmallAndPlain(url: string, { body }: ClientInit): boolean {
  const { protocol, username, password } = new URL(url);
  return protocol === 'http:' && username === '' && password === '' && (body?.length ?? 0) < LARGE_BODY_BYTES;
}

export async function fetchWithNodeHttp(url: string, init: ClientInit): Promise<Response> {
  const message = await sendRequest(url, init);
  return needsFetch(message) ? continueInFetch(url, init, message) : toResponse(url, init, message);
}

/** Whether `fetch` may act on the response instead of returning it as it is. */
function needsFetch({ headers, statusCode }: IncomingMessage): boolean {
  return 'location' in headers || 'content-encoding' in headers || statusCode === 407 || statusCode === 421;
}

/** The `Response` and `Headers` classes would load `fetch`. */
function toResponse(url: string, { signal }: ClientInit, message: IncomingMessage): Response {
  const { socket, statusCode: status = 0 } = message;
  const chunks = message[Symbol.asyncIterator]();
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await chunks.next().catch((error: Error) => {
        throw signal?.reason ?? new TypeError('terminated', { cause: toFetchCause(error, socket) });
      });
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel: () => void message.destroy(),
  });
  return {
    url,
    status,
    ok: status >= 200 && status < 300,
    headers: { get: (name: string) => message.headersDistinct[name.toLowerCase()]?.join(', ') ?? null },
    body,
    text: () => text(body),
    json: () => json(body),
  } as Response;
}
