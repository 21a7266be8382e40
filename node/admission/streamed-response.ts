/** Sends a response whose pages are read only when the client is ready for them (store/read/deferred-pages.ts). */

import type { Clock } from '../../platform/runtime/clock.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import { type Chunk, isDeferred } from './chunk.ts';
import type { ClientRequest } from './client-request.ts';
import { LimitError } from './limit-error.ts';
import type { MemoryBudget } from './memory-budget.ts';
import type { Bytes } from './spliced-bytes.ts';

/** The response pins a snapshot of the store, so it fails once it is this far behind a pace of 64 KiB per second. */
const MAX_DELAY_MS = 60_000;
const SLOWEST_BYTES_PER_MS = 64;

/** A larger result is streamed, which reads it twice. The gateway's JSON can be four times as large as the result. */
export function maxHeldResultBytes(memory: MemoryBudget): number {
  return memory.limitBytes / 3;
}

/**
 * @param write under backpressure, returns a promise that resolves when the connection can accept more
 * @throws RequestError, after which the caller must end the request and mark the response as incomplete
 */
export async function streamChunks(
  chunks: readonly Chunk[],
  request: ClientRequest,
  clock: Clock,
  write: (bytes: Bytes) => Promise<void> | undefined,
): Promise<void> {
  // A response that has begun is not refused.
  request.maxQueuedMs = Number.POSITIVE_INFINITY;
  let allowedMs = MAX_DELAY_MS;
  for (const chunk of chunks) {
    // The connection accounts for the bytes from the time they are written.
    const drained = write(isDeferred(chunk) ? await request.releaseAfter(chunk.read).catch(readFailed) : chunk);
    allowedMs += chunk.length / SLOWEST_BYTES_PER_MS;
    const sinceMs = clock.nowMs();
    if (drained !== undefined) await within(drained, allowedMs, clock, () => tooSlow(request));
    allowedMs = Math.min(MAX_DELAY_MS, allowedMs - (clock.nowMs() - sinceMs));
  }
}

function within(drained: Promise<void>, timeoutMs: number, clock: Clock, error: () => Error): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(timeoutMs, () => reject(error()));
    void drained.then(() => resolve(timer.cancel()));
  });
}

/** Recorded here, because over HTTP the error only breaks the connection. */
function tooSlow({ budget, client }: ClientRequest): LimitError {
  const message = 'the response was aborted, because the client read it at less than 64 KiB per second';
  return budget.limits.record(client, new LimitError('timeout', message, 'response_pace'));
}

/** The store closes under a response if the member stops or installs a Raft snapshot. */
function readFailed(error: unknown): never {
  if (error instanceof RequestError) throw error;
  throw new RequestError('not_ready', `this member could not read the rest of the response (${error}): retry`);
}
