import type { Persistence } from '../persistence.ts';

/**
 * Reads an object, and resumes at the same offset after a broken connection.
 * @param openAt opens the object at a byte offset
 */
export async function* readOn(
  openAt: (at: number) => Promise<AsyncIterable<Uint8Array>>,
  persistence: Persistence,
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
        await persistence.failed(error);
        continue;
      }
      if (next.done === true) return;
      persistence.succeeded();
      at += next.value.length;
      yield next.value;
    }
  } finally {
    await pieces?.return?.();
  }
}
