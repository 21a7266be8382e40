/**
 * Splits a stream into its first bytes (fewer if it ends earlier) and the rest. Ending `rest` early closes `pieces`,
 * but only after iteration has started.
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
