/**
 * Frees the memory behind a view now. V8 counts a dead buffer until it collects it, so a stream of large buffers causes
 * full collections of a heap that has little garbage.
 *
 * Every view of that memory becomes empty, so the caller must own all of it.
 */
export function freeBuffer({ buffer }: Uint8Array): void {
  (buffer as ArrayBuffer).transfer(0);
}
