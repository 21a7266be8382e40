/**
 * Joins the pieces of a socket write in a reused buffer. This costs less than a vectored write of the pieces, with or
 * without TLS, and a blocked write keeps only its own bytes in memory.
 */
import type { Writable } from 'node:stream';
import { type Bytes, joinBytes } from '../admission/spliced-bytes.ts';

/** Reused buffers are multiples of this size. A smaller write allocates its own. */
const BLOCK_BYTES = 8 << 10;
const MAX_FREE_BYTES = 2 << 20;

/** All connections share these, because most writes complete at once. The oldest is first. */
const freeBuffers: Buffer[] = [];
let freeBytes = 0;

/** @param socket must be done with the bytes of a write when it calls back. An in-memory stream is not. */
export function writeGathered(socket: Writable, pieces: readonly Bytes[]): void {
  const length = pieces.reduce((bytes, piece) => bytes + piece.length, 0);
  if (length < BLOCK_BYTES) return void socket.write(joinBytes(pieces));
  let buffer: Buffer | null = takeBuffer(length);
  const release = (error?: Error | null): void => {
    if (buffer !== null && !error) free(buffer);
    buffer = null;
  };
  socket.write(joinBytes(pieces, buffer), release);
  // Even if the kernel has taken all bytes, the callback runs only after the other connections have written.
  if (socket.writableLength === 0) release();
}

/** Returns a buffer of less than twice the size, which bounds the memory of a blocked write. */
function takeBuffer(size: number): Buffer {
  const at = freeBuffers.findLastIndex(({ length }) => length >= size && length < 2 * size);
  if (at < 0) return Buffer.allocUnsafeSlow(BLOCK_BYTES * Math.ceil(size / BLOCK_BYTES));
  const buffer = freeBuffers.splice(at, 1)[0]!;
  freeBytes -= buffer.length;
  return buffer;
}

function free(buffer: Buffer): void {
  freeBuffers.push(buffer);
  freeBytes += buffer.length;
  while (freeBytes > MAX_FREE_BYTES) freeBytes -= freeBuffers.shift()!.length;
}
