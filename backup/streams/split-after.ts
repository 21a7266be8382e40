/**
 * Splits a stream into its first `sizeBytes` bytes (fewer if the stream is shorter) and the rest. Closing `rest` also
 * closes `pieces`, but only if iteration of `rest` has started.
 */
export async function splitAfter(
  sizeBytes: number,
  pieces: AsyncIterator<Uint8Array>,
): Promise<[first: Buffer, rest: AsyncGenerator<Uint8Array, void>]> {
  let first = Buffer.alloc(0);
  while (first.length < sizeBytes) {
    const next = await pieces.next();
    if (next.done === true) break;
    first = Buffer.concat([first, next.value]);
  }
  return [first.subarray(0, sizeBytes), withFirst(first.subarray(sizeBytes), pieces)];
}

async function* withFirst(first: Buffer, pieces: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  try {
    if (first.length > 0) yield first;
    for (let next = await pieces.next(); next.done !== true; next = await pieces.next()) yield next.value;
  } finally {
    await pieces.return?.();
  }
}
