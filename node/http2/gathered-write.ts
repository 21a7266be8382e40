/**
 * Joins the pieces of a socket write in a reused buffer. This costs less than a vectored write of the pieces, with or
 * without TLS, and a blocked write keeps only its own bytes in memory.
 */
import type { Socket } from 'node:net';
import { type Bytes, toBuffer } from '../admission/spliced-bytes.ts';

/** Buffers are reused from this size. Their sizes are powers of two, so a write holds less than twice its bytes. */
const MIN_REUSED_BYTES = 16 << 10;
const MAX_FREE_BYTES = 2 << 20;

/** All connections share these, because most writes complete at once. The oldest is first. */
const freeBuffers: Buffer[] = [];
let freeBytes = 0;

export function writeGathered(socket: Socket, pieces: readonly Bytes[]): void {
  if (pieces.length === 0) return;
  const length = pieces.reduce((bytes, piece) => bytes + piece.length, 0);
  if (length < MIN_REUSED_BYTES) {
    socket.write(pieces.length === 1 ? toBuffer(pieces[0]!) : gather(pieces, Buffer.allocUnsafe(length)));
    return;
  }
  const buffer = takeBuffer(2 ** Math.ceil(Math.log2(length)));
  // The socket reads from the buffer until it calls back.
  socket.write(gather(pieces, buffer).subarray(0, length), (error) => {
    if (!error) free(buffer);
  });
}

function gather(pieces: readonly Bytes[], target: Buffer): Buffer {
  let at = 0;
  for (const piece of pieces) at += piece.copy(target, at);
  return target;
}

function takeBuffer(size: number): Buffer {
  const at = freeBuffers.findLastIndex(({ length }) => length === size);
  if (at < 0) return Buffer.allocUnsafeSlow(size);
  freeBytes -= size;
  return freeBuffers.splice(at, 1)[0]!;
}

function free(buffer: Buffer): void {
  freeBuffers.push(buffer);
  freeBytes += buffer.length;
  while (freeBytes > MAX_FREE_BYTES) freeBytes -= freeBuffers.shift()!.length;
}
