/**
 * The snapshot format: a sequence of chunks, which members send to each other and a backup file concatenates. Each
 * chunk is:
 *
 *   0 magic (4 bytes) · 4 content bytes u32 · 8 number u32 · 12 kind u8 · 13 zeros · 16 SHA-256 · 48 content
 *
 * The hash covers the previous chunk's hash, bytes 4 to 16, and the content. Each chunk therefore authenticates all
 * earlier ones, and a transfer can resume at any chunk. Chunk 0 is the JSON header. The others hold rows (RocksDB
 * key-value pairs), each as key bytes u32, value bytes u32, key, value. The last chunk is marked as such.
 */
import { createHash } from 'node:crypto';
import { NEWEST_FORMAT } from '../../formats/data-formats.ts';
import type { Row } from '../../store/engine/index.ts';
import { NewerFormat, SnapshotDamaged } from '../errors.ts';
import type { SnapshotHeader } from '../types.ts';

export const CHUNK_FRAME_BYTES = 48;
/** The value used as the previous hash for chunk 0. */
export const CHAIN_START: Buffer = Buffer.alloc(32);

const MAGIC = Buffer.from('QSNP', 'latin1');
const HASH_OFFSET = 16;
const HEADER = 1;
const ROWS = 2;
const LAST_ROWS = 3;

export type ChunkContent =
  | { readonly kind: 'Header'; readonly header: SnapshotHeader }
  | { readonly kind: 'Rows'; readonly rows: readonly Row[]; readonly isLast: boolean };

/** A position in the chain: the number of the next chunk, and the hash of the previous one. */
export type ChainPosition = { readonly number: number; readonly hash: Buffer };
export const CHAIN_BEGIN: ChainPosition = { number: 0, hash: CHAIN_START };

export function encodeHeaderChunk(header: SnapshotHeader): Buffer {
  const content = Buffer.from(JSON.stringify(header));
  const chunk = Buffer.allocUnsafeSlow(CHUNK_FRAME_BYTES + content.length);
  chunk.set(content, CHUNK_FRAME_BYTES);
  return seal(chunk, HEADER, CHAIN_BEGIN);
}

/** @param earlier the chunk's first rows, from `encodeRows` */
export function encodeRowsChunk(
  rows: readonly Row[],
  isLast: boolean,
  at: ChainPosition,
  earlier: readonly Buffer[] = [],
): Buffer {
  const chunk = encodeRows(
    rows,
    earlier.reduce((bytes, { length }) => bytes + length, CHUNK_FRAME_BYTES),
  );
  let offset = CHUNK_FRAME_BYTES;
  for (const part of earlier) offset += part.copy(chunk, offset);
  return seal(chunk, isLast ? LAST_ROWS : ROWS, at);
}

/** @param start the number of bytes to leave uninitialized before the rows */
export function encodeRows(rows: readonly Row[], start = 0): Buffer {
  let bytes = start;
  for (const { key, value } of rows) bytes += 8 + key.length + value.length;
  const encoded = Buffer.allocUnsafeSlow(bytes);
  let offset = start;
  for (const { key, value } of rows) {
    encoded.writeUInt32LE(key.length, offset);
    encoded.writeUInt32LE(value.length, offset + 4);
    encoded.set(key, offset + 8);
    encoded.set(value, offset + 8 + key.length);
    offset += 8 + key.length + value.length;
  }
  return encoded;
}

/** The position in the chain after this chunk. */
export function afterChunk(chunk: Buffer, at: ChainPosition): ChainPosition {
  return { number: at.number + 1, hash: Buffer.from(chunk.subarray(HASH_OFFSET, CHUNK_FRAME_BYTES)) };
}

/** The size of the whole chunk that begins with this frame. */
export function chunkBytes(frame: Buffer): number {
  if (frame.length < CHUNK_FRAME_BYTES || frame.compare(MAGIC, 0, 4, 0, 4) !== 0) {
    throw new SnapshotDamaged('the data is not a snapshot chunk');
  }
  return CHUNK_FRAME_BYTES + frame.readUInt32LE(4);
}

/**
 * @throws SnapshotDamaged if the bytes are not exactly the chunk expected at this position
 * @throws NewerFormat
 */
export function decodeChunk(bytes: Uint8Array, at: ChainPosition): ChunkContent {
  const chunk = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (chunkBytes(chunk) !== chunk.length) throw new SnapshotDamaged(`chunk ${at.number} of the snapshot is truncated`);
  if (!hashOf(chunk, at).equals(chunk.subarray(HASH_OFFSET, CHUNK_FRAME_BYTES))) {
    throw new SnapshotDamaged(`chunk ${at.number} of the snapshot does not match its hash`);
  }
  const kind = chunk[12]!;
  const content = chunk.subarray(CHUNK_FRAME_BYTES);
  if (chunk.readUInt32LE(8) !== at.number || (kind === HEADER) !== (at.number === 0)) {
    throw new SnapshotDamaged(`received chunk ${chunk.readUInt32LE(8)} of the snapshot instead of chunk ${at.number}`);
  }
  if (kind === HEADER) return { kind: 'Header', header: decodeHeader(content) };
  return { kind: 'Rows', rows: decodeRows(content), isLast: kind === LAST_ROWS };
}

/** Writes the frame in front of the content already in `chunk`. */
function seal(chunk: Buffer, kind: number, at: ChainPosition): Buffer {
  chunk.fill(0, 0, CHUNK_FRAME_BYTES);
  MAGIC.copy(chunk);
  chunk.writeUInt32LE(chunk.length - CHUNK_FRAME_BYTES, 4);
  chunk.writeUInt32LE(at.number, 8);
  chunk[12] = kind;
  hashOf(chunk, at).copy(chunk, HASH_OFFSET);
  return chunk;
}

function hashOf(chunk: Buffer, at: ChainPosition): Buffer {
  return createHash('sha256')
    .update(at.hash)
    .update(chunk.subarray(4, HASH_OFFSET))
    .update(chunk.subarray(CHUNK_FRAME_BYTES))
    .digest();
}

function decodeHeader(content: Buffer): SnapshotHeader {
  const header = JSON.parse(content.toString()) as SnapshotHeader;
  if (header.format > NEWEST_FORMAT) throw new NewerFormat('the snapshot', header.format, NEWEST_FORMAT);
  return header;
}

function decodeRows(content: Buffer): Row[] {
  const rows: Row[] = [];
  for (let at = 0; at < content.length;) {
    const keyEnd = at + 8 + content.readUInt32LE(at);
    const valueEnd = keyEnd + content.readUInt32LE(at + 4);
    if (valueEnd > content.length) throw new SnapshotDamaged('a row extends beyond its chunk');
    rows.push({ key: content.subarray(at + 8, keyEnd), value: content.subarray(keyEnd, valueEnd) });
    at = valueEnd;
  }
  return rows;
}
