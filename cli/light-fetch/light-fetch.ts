/**
 * The part of `fetch` that the client uses, on `node:http`. Loading the real `fetch` and compiling its WebAssembly
 * parser takes half of a short command's CPU time.
 *
 * The transport is chosen before a request is sent, and nothing here sends it again. Only the client retries, because
 * only it knows whether a write can be repeated.
 */
import type { IncomingMessage } from 'node:http';
import { ACCEPTS_CACHE_OPTION } from '../../client/calls/caching.ts';
import { LARGE_BODY_BYTES } from '../../client/calls/uplink.ts';
import { type ClientInit, plainAgent, sendRequest } from '../../client/node/send-request.ts';
import { toResponse } from '../../client/node/to-response.ts';
import { continueInFetch, isFetchUntouched } from './real-fetch.ts';

/** The headers that `fetch` adds with `cache: 'no-store'`. */
const FETCH_HEADERS = {
  accept: '*/*',
  'accept-encoding': 'gzip, deflate',
  'accept-language': '*',
  'cache-control': 'no-cache',
  pragma: 'no-cache',
  'sec-fetch-mode': 'cors',
  'user-agent': 'node',
};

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
  const message = await sendRequest(new URL(url), init, plainAgent, FETCH_HEADERS);
  return needsFetch(message) ? continueInFetch(url, init, message) : toResponse(url, init, message);
}

/** Whether `fetch` may act on the response instead of returning it as it is. */
function needsFetch({ headers, statusCode }: IncomingMessage): boolean {
  return 'location' in headers || 'content-encoding' in headers || statusCode === 407 || statusCode === 421;
}
