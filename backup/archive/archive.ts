/**
 * The format of a stored object: a skippable zstd frame that holds a JSON header, followed by the compressed content.
 * The content is also encrypted if there is a key. `zstd -d` can open an unencrypted object.
 * docs/reference/backup-format.md describes the format.
 */
import { Readable, type Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, createZstdCompress, createZstdDecompress } from 'node:zlib';
import * as z from 'zod';
import { BackupError, ObjectCorrupt } from '../error.ts';
import { type ArchiveKeys, decrypt, encrypt, encryptionSchema, keyFor, newEncryption } from './encryption.ts';

/** The newest object format. This build reads it and all earlier ones. */
const FORMAT = 1;
/** zstd reserves 16 magic numbers for skippable frames; Quorate uses this one. */
const SKIPPED_FRAME = 0x184d2a51;
const FRAME_HEAD_BYTES = 8;
const MAX_HEADER_BYTES = 4096;

const headerSchema = z.object({
  quorate_archive: z.number().int(),
  encryption: encryptionSchema.exactOptional(),
  /** In a log object: the writer of the entry before its first one (node/store/cluster/lineage.ts). */
  previous_writer: z.int().exactOptional(),
});
type Header = z.infer<typeof headerSchema>;
type Metadata = Pick<Header, 'previous_writer'>;

/** Compresses the content into an object. If there are keys, the first one encrypts it. */
export async function* pack(
  content: AsyncIterable<Uint8Array>,
  keys: ArchiveKeys,
  metadata: Metadata = {},
): AsyncGenerator<Uint8Array, void> {
  const compressed = through(createZstdCompress({ params: { [constants.ZSTD_c_checksumFlag]: 1 } }), content);
  const key = keys[0];
  if (key === undefined) {
    yield frameOf({ quorate_archive: FORMAT, ...metadata });
    yield* compressed;
  } else {
    const encryption = newEncryption(key);
    const frame = frameOf({ quorate_archive: FORMAT, encryption, ...metadata });
    yield frame;
    yield* encrypt(compressed, key, encryption, frame);
  }
}

/**
 * @throws BackupError if the object is corrupt, was not written by Quorate, has a newer format, or needs a missing key
 */
export async function* unpack(
  object: AsyncIterable<Uint8Array>,
  keys: ArchiveKeys,
  onMetadata: (metadata: Metadata) => void = () => {},
): AsyncGenerator<Uint8Array, void> {
  const pieces = object[Symbol.asyncIterator]();
  let compressed: AsyncIterable<Uint8Array>;
  try {
    compressed = await openContent(pieces, keys, onMetadata);
  } catch (error) {
    // Close the source: an unread connection would keep the process alive.
    await pieces.return?.();
    throw error;
  }
  try {
    yield* through(createZstdDecompress(), compressed);
  } catch (error) {
    if (isDamage(error)) throw new ObjectCorrupt(`the object is corrupt: ${error.message}`, { cause: error });
    throw error;
  }
}

/**
 * Reads only the object's header. Returns null if the object is not encrypted.
 * @throws BackupError like `unpack`
 */
export async function readKeyId(object: AsyncIterable<Uint8Array>): Promise<string | null> {
  const pieces = object[Symbol.asyncIterator]();
  try {
    return (await readHeader(pieces)).header.encryption?.key_id ?? null;
  } finally {
    await pieces.return?.();
  }
}

async function readHeader(
  pieces: AsyncIterator<Uint8Array>,
): Promise<{ header: Header; frame: Buffer; stored: AsyncGenerator<Uint8Array, void> }> {
  const [head, afterHead] = await splitAfter(FRAME_HEAD_BYTES, pieces);
  const headerBytes = head.length === FRAME_HEAD_BYTES ? head.readUInt32LE(4) : 0;
  if (headerBytes === 0 || headerBytes > MAX_HEADER_BYTES || head.readUInt32LE(0) !== SKIPPED_FRAME) {
    throw new ObjectCorrupt('the object was not created by quorate backup');
  }
  const [text, stored] = await splitAfter(headerBytes, afterHead);
  return { header: parseHeader(text), frame: Buffer.concat([head, text]), stored };
}

/** Returns the content after the header, which is decrypted but still compressed. */
async function openContent(
  pieces: AsyncIterator<Uint8Array>,
  keys: ArchiveKeys,
  onMetadata: (metadata: Metadata) => void,
): Promise<AsyncGenerator<Uint8Array, void>> {
  const { header, frame, stored } = await readHeader(pieces);
  const { encryption, ...metadata } = header;
  onMetadata(metadata);
  if (encryption === undefined) return stored;
  return decrypt(stored, keyFor(encryption, keys), encryption, frame);
}

function frameOf(header: Header): Buffer {
  const text = Buffer.from(JSON.stringify(header));
  const head = Buffer.alloc(FRAME_HEAD_BYTES);
  head.writeUInt32LE(SKIPPED_FRAME, 0);
  head.writeUInt32LE(text.length, 4);
  return Buffer.concat([head, text]);
}

function parseHeader(text: Buffer): Header {
  let format: number;
  try {
    const value: unknown = JSON.parse(text.toString());
    format = headerSchema.pick({ quorate_archive: true }).parse(value).quorate_archive;
    if (format <= FORMAT) return headerSchema.parse(value);
  } catch (error) {
    throw new ObjectCorrupt('the object is corrupt: its header is unreadable', { cause: error });
  }
  throw new BackupError(
    `the object has format ${format}, but this version supports formats up to ${FORMAT}: use the version that wrote it`,
  );
}

/** Pipes `content` through `transform`, with backpressure. */
async function* through(transform: Transform, content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const done = pipeline(Readable.from(content, { objectMode: false }), transform);
  // The reader receives errors through the transform.
  done.catch(() => undefined);
  yield* transform as AsyncIterable<Uint8Array>;
  await done;
}

/** Whether zstd rejected the data. Other errors come from the source stream. */
function isDamage(error: unknown): error is Error {
  return error instanceof Error && 'code' in error && /^(?:ZSTD_error|Z_BUF_ERROR)/.test(String(error.code));
}

/**
 * Splits a stream into its first `sizeBytes` bytes (fewer if the stream is shorter) and the rest. Closing `rest` also
 * closes `pieces`, but only if iteration of `rest` has started.
 */
async function splitAfter(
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
