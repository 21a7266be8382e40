/** Streaming responses: snapshots and the Raft log. */

import { apiHeaders } from '../api/headers.ts';
import { readWithIdleTimeout } from '../calls/idle-timeout.ts';
import { failureOfException } from '../calls/retry.ts';

export type Snapshot = {
  /**
   * The content of the snapshot, which is complete when the iteration ends. The iteration throws `QuorateError`
   * `unreachable` if the stream breaks, or the signal's reason if it is aborted.
   */
  readonly chunks: AsyncIterable<Uint8Array>;
};

export type LogStream = {
  readonly clusterId: string;
  /** Opaque text that identifies the member's history. */
  readonly lineage?: string;
  /**
   * Committed entries in the format of `GET /v1/log`. The iteration ends when the member stops. It throws
   * `QuorateError` `unreachable` if the stream breaks, or the signal's reason if it is aborted.
   */
  readonly chunks: AsyncIterable<Uint8Array>;
};

/** Probes whether the sending member responds. */
type IsAlive = () => Promise<boolean>;

export async function readSnapshot(
  response: Response,
  isAlive: IsAlive,
  signal: AbortSignal | undefined,
): Promise<Snapshot> {
  return { chunks: chunksOf(bodyOf(response), response.url, isAlive, signal) };
}

export async function readLog(
  response: Response,
  isAlive: IsAlive,
  signal: AbortSignal | undefined,
): Promise<LogStream> {
  const clusterId = response.headers.get(apiHeaders.clusterId);
  if (clusterId === null) throw new Error('the log response has no cluster ID header');
  const lineage = response.headers.get(apiHeaders.lineage);
  return {
    clusterId,
    ...(lineage === null ? {} : { lineage }),
    chunks: chunksOf(bodyOf(response), response.url, isAlive, signal),
  };
}

function bodyOf({ body }: Response): ReadableStreamDefaultReader<Uint8Array> {
  if (body === null) throw new Error('the response has no body');
  return body.getReader();
}

function chunksOf(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  url: string,
  isAlive: IsAlive,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void, void> {
  const cancel = () => void reader.cancel(signal?.reason).catch(() => undefined);
  // Register this outside the generator, so that the connection also closes if the caller never starts reading.
  signal?.addEventListener('abort', cancel, { once: true });
  return readChunks(reader, url, isAlive, signal, cancel);
}

async function* readChunks(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  url: string,
  isAlive: IsAlive,
  signal: AbortSignal | undefined,
  cancel: () => void,
): AsyncGenerator<Uint8Array, void, void> {
  try {
    for (;;) {
      signal?.throwIfAborted();
      const { done, value } = await readWithIdleTimeout(reader.read(), isAlive);
      signal?.throwIfAborted();
      if (done) return;
      yield value;
    }
  } catch (exception) {
    signal?.throwIfAborted();
    throw failureOfException(exception, url).error;
  } finally {
    signal?.removeEventListener('abort', cancel);
    cancel();
  }
}
