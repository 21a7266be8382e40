/**
 * The only way in which the operator sends requests to pods. The author of a RaftCluster chooses what its pods run, so a
 * pod must not be able to redirect the operator, fill its memory, or hold a worker forever.
 */
import type { Fetch } from './connections.ts';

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
export function podFetch(
  fetch: (url: string, init: RequestInit) => Promise<Response>,
  { maxDecodedBytes, deadlineMs }: PodLimits = CALL_LIMITS,
): Fetch {
  const deadline = AbortSignal.timeout(deadlineMs);
  let decodedBytes = 0;
  const checkLimits = (): void => {
    deadline.throwIfAborted();
    if (decodedBytes > maxDecodedBytes)
      throw new Error(`the pod's response exceeds ${maxDecodedBytes / MIB} MiB: check its image and sidecars`);
  };
  return async (url, init) => {
    checkLimits();
    const signal = init?.signal ? AbortSignal.any([init.signal, deadline]) : deadline;
    const response = await fetch(url instanceof Request ? url.url : url.toString(), {
      ...init,
      signal,
      redirect: 'error',
    });
    let receivedBytes = 0;
    const counter = new TransformStream<Uint8Array, Uint8Array>({
      transform: (chunk, stream) => {
        decodedBytes += estimateDecodedBytes(chunk, receivedBytes);
        receivedBytes += chunk.length;
        checkLimits();
        stream.enqueue(chunk);
      },
    });
    const { body, status, headers } = response;
    return body === null ? response : new Response(body.pipeThrough(counter, { signal }), { status, headers });
  };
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
