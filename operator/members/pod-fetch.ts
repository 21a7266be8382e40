/**
 * The only way in which the operator sends requests to pods. The author of a RaftCluster chooses what its pods run, so a
 * pod must not be able to redirect the operator, fill its memory, or hold a worker forever.
 */
import { json, text } from 'node:stream/consumers';
import { ACCEPTS_CACHE_OPTION } from '../../client/calls/caching.ts';
import type { Fetch } from './connections.ts';

/** The part of `fetch` that reaches a pod. */
export type Send = (url: string, init: RequestInit) => Promise<Response>;

export type PodLimits = {
  /** The size of the responses after decompression, plus an estimate of the memory that parsing them takes. */
  readonly maxDecodedBytes: number;
  readonly deadlineMs: number;
};

const MIB = 2 ** 20;

/** A status takes a few kilobytes. Callers set shorter timeouts of their own. */
export const CALL_LIMITS: PodLimits = { maxDecodedBytes: MIB, deadlineMs: 30_000 };
/** A cluster stores at most 4 MiB of users and roles. Reading them takes one request for each. */
export const USER_LIST_LIMITS: PodLimits = { maxDecodedBytes: 48 * MIB, deadlineMs: 300_000 };

/**
 * Returns a fetch for one operation. All of its requests share the limits, because a pod can also multiply requests, for
 * example by listing more users.
 */
export function podFetch(fetch: Send, { maxDecodedBytes, deadlineMs }: PodLimits = CALL_LIMITS): Fetch {
  const endMs = performance.now() + deadlineMs;
  let decodedBytes = 0;
  const checkLimits = (): void => {
    if (performance.now() >= endMs) throw timedOut();
    if (decodedBytes > maxDecodedBytes)
      throw new Error(`the pod's response exceeds ${maxDecodedBytes / MIB} MiB: check its image and sidecars`);
  };
  const count = (chunk: Uint8Array, offsetBytes: number): void => {
    decodedBytes += estimateDecodedBytes(chunk, offsetBytes);
    checkLimits();
  };
  const limitedFetch: Fetch = async (url, init) => {
    checkLimits();
    const deadline = startDeadline(endMs, init?.signal);
    try {
      const headers = new Headers(init?.headers);
      headers.set('accept-encoding', 'identity'); // a service mesh may still compress
      const options = { ...init, headers, signal: deadline.signal, redirect: 'error', cache: 'no-store' } as const;
      const response = await fetch(url instanceof Request ? url.url : url.toString(), options);
      return toResponse(response, readChunks(response, count, deadline), deadline);
    } catch (error) {
      deadline.abort(error);
      throw error;
    }
  };
  return Object.assign(limitedFetch, { [ACCEPTS_CACHE_OPTION]: true });
}

type Deadline = { readonly signal: AbortSignal; abort(reason?: unknown): void; clear(): void };

/** Like `AbortSignal.any` with `AbortSignal.timeout`, which would keep a finished request in memory until `endMs`. */
function startDeadline(endMs: number, callerSignal: RequestInit['signal']): Deadline {
  callerSignal?.throwIfAborted();
  const controller = new AbortController();
  const clear = (): void => {
    clearTimeout(timer);
    callerSignal?.removeEventListener('abort', forwardAbort);
  };
  const abort = (reason?: unknown): void => {
    clear();
    // undici throws an uncaught assertion error if a signal aborts during the call of `fetch`, as in a host lookup.
    queueMicrotask(() => controller.abort(reason));
  };
  const forwardAbort = (): void => abort(callerSignal?.reason);
  const timer = setTimeout(() => abort(timedOut()), Math.max(0, Math.ceil(endMs - performance.now()))).unref();
  callerSignal?.addEventListener('abort', forwardAbort);
  return { signal: controller.signal, abort, clear };
}

function timedOut(): Error {
  return new DOMException('the pod did not complete its response in time', 'TimeoutError');
}

async function* readChunks(
  { body }: Response,
  count: (chunk: Uint8Array, offsetBytes: number) => void,
  deadline: Deadline,
): AsyncGenerator<Uint8Array> {
  let offsetBytes = 0;
  try {
    for await (const chunk of body ?? []) {
      count(chunk, offsetBytes);
      offsetBytes += chunk.length;
      yield chunk;
    }
  } finally {
    deadline.clear();
  }
}

/** The part of a `Response` that the probes and the client's unary calls use. */
function toResponse({ status, headers }: Response, chunks: AsyncGenerator<Uint8Array>, deadline: Deadline): Response {
  return {
    status,
    ok: status >= 200 && status < 300,
    headers,
    body: { getReader: () => ({ read: () => chunks.next() }), cancel: async () => deadline.abort() },
    text: () => text(chunks),
    json: () => json(chunks),
  } as Response;
}

const [BRACE, BRACKET, COMMA] = Buffer.from('{[,');
const OBJECT_BYTES = 48;
const ELEMENT_BYTES = 16;
/** A response is in memory as bytes, as text and as values at once. That matters only beyond this size. */
const SMALL_RESPONSE_BYTES = 65_536;
const EXTRA_COPIES = 2;

/** Parsed JSON such as `[{},{},…]` takes twenty times the memory of its text. */
function estimateDecodedBytes(json: Uint8Array, offsetBytes: number): number {
  const copiedBytes = json.subarray(Math.max(0, SMALL_RESPONSE_BYTES - offsetBytes)).length;
  let bytes = json.length + EXTRA_COPIES * copiedBytes;
  for (let at = 0; at < json.length; at++) {
    if (json[at] === COMMA) bytes += ELEMENT_BYTES;
    else if (json[at] === BRACE || json[at] === BRACKET) bytes += OBJECT_BYTES;
  }
  return bytes;
}
