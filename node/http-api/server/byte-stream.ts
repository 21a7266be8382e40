/** Streams a response body in chunks, with backpressure. */
import { once } from 'node:events';
import type { Exchange } from './exchange.ts';

/** @param signal a signal that cancels the wait for a client that is not reading */
export async function sendBytes(
  { api, member, response }: Exchange,
  chunks: AsyncIterable<Buffer>,
  signal: AbortSignal,
): Promise<void> {
  for await (const chunk of chunks) {
    if (signal.aborted) break;
    member.recheck();
    if (response.write(chunk)) continue;
    // A stalled response keeps its snapshot or log reader open, and only a few of those may be open at once.
    const timer = setTimeout(() => response.destroy(), api.limits.maxStallMs);
    // Closing the response also ends this wait.
    await once(response, 'drain', { signal }).catch(() => undefined);
    clearTimeout(timer);
    if (signal.aborted) break;
  }
  response.end();
}
