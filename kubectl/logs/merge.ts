/** Merges several sorted streams into one. */

/**
 * Yields the smallest element first; on a tie, the earlier stream wins. It buffers only one element per stream, so
 * memory use does not depend on the length of the logs.
 */
export async function* mergeSorted<T>(
  streams: readonly AsyncIterable<T>[],
  compare: (a: T, b: T) => number,
): AsyncGenerator<T, void, undefined> {
  const iterators = streams.map((stream) => stream[Symbol.asyncIterator]());
  try {
    const heads = await Promise.all(iterators.map((iterator) => iterator.next()));
    for (;;) {
      let first = -1;
      for (const [index, head] of heads.entries()) {
        if (head.done === true) continue;
        const best = first === -1 ? null : heads[first]!;
        if (best === null || compare(head.value, best.value as T) < 0) first = index;
      }
      if (first === -1) return;
      yield heads[first]!.value as T;
      heads[first] = await iterators[first]!.next();
    }
  } finally {
    for (const iterator of iterators) await iterator.return?.();
  }
}
