import type { Backoff } from '../backoff.ts';

/**
 * Reads an object, and resumes at the same offset after a broken connection.
 * @param openAt a function that opens the object at a byte offset
 */
export async function* resumableRead(
  openAt: (at: number) => Promise<AsyncIterable<Uint8Array>>,
  backoff: Backoff,
): AsyncGenerator<Uint8Array, void> {
  let at = 0;
  let pieces: AsyncIterator<Uint8Array> | null = null;
  try {
    for (;;) {
      let next: IteratorResult<Uint8Array>;
      try {
        pieces ??= (await openAt(at))[Symbol.asyncIterator]();
        next = await pieces.next();
      } catch (error) {
        pieces = null;
        await backoff.failed(error);
        continue;
      }
      if (next.done === true) return;
      backoff.succeeded();
      at += next.value.length;
      yield next.value;
    }
  } finally {
    await pieces?.return?.();
  }
}
