/** Answers that are received bit by bit: a backup, and the log. */

import { readWithIdleTimeout } from './idle-timeout.ts';
import { failureOfException } from './retry.ts';
import { apiHeaders } from './types.ts';

export type Snapshot = {
  /**
   * The backup's content, which is whole when the iteration ends. It throws `QuorateError` `unreachable` when it breaks
   * off, the signal's reason when aborted.
   */
  readonly chunks: AsyncIterable<Uint8Array>;
};

export type LogStream = {
  readonly clusterId: string;
  /**
   * Committed entries, as `GET /v1/log` sends them. The iteration ends when the member stops. It throws `QuorateError`
   * `unreachable` when it breaks off, the signal's reason when aborted.
   */
  readonly chunks: AsyncIterable<Uint8Array>;
};

/** Whether the member that sends answers anything. */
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
  return { clusterId, chunks: chunksOf(bodyOf(response), response.url, isAlive, signal) };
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
  // Here and not in the generator: the connection has to end also for who never begins to read.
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
