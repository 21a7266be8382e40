/** Streams a response body in chunks, with backpressure. */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';

/**
 * @param signal a signal that cancels the wait for a client that is not reading
 * @param maxStallMs how long the client may stall before the response is aborted. A stalled response keeps its snapshot
 * or log reader open, and only a few of those may be open at once.
 */
export async function sendBytes(
  response: ServerResponse,
  chunks: AsyncIterable<Buffer>,
  signal: AbortSignal,
  maxStallMs: number,
): Promise<void> {
  for await (const chunk of chunks) {
    if (signal.aborted) break;
    if (response.write(chunk)) continue;
    const timer = setTimeout(() => response.destroy(), maxStallMs);
    // Closing the response also ends this wait.
    await once(response, 'drain', { signal }).catch(() => undefined);
    clearTimeout(timer);
    if (signal.aborted) break;
  }
  response.end();
}
