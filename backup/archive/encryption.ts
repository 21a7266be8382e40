/**
 * Encrypts objects with AES-256-GCM in chunks, so that data is authenticated before it is used, however large the
 * object. Each object has its own key, derived from the user's key. The nonce holds the chunk number and a last-chunk
 * flag, so missing, modified and reordered chunks are detected.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import * as z from 'zod';
import { BackupError, ObjectCorrupt, PermanentError } from '../error.ts';
import { inParts } from '../streams/in-parts.ts';

/** 32-byte keys. The first one encrypts, and all of them decrypt, so old backups survive a key rotation. */
export type ArchiveKeys = readonly Buffer[];

/** Returns the current keys, which a rotation changes while a process runs. */
export type KeySource = () => Promise<ArchiveKeys>;

/** The encryption parameters in an object's header. */
export const encryptionSchema = z.object({
  cipher: z.literal('AES-256-GCM'),
  key_id: z.string(),
  salt: z.string().regex(/^[0-9a-f]{64}$/),
});
type Encryption = z.infer<typeof encryptionSchema>;

const CHUNK_BYTES = 64 << 10;
const TAG_BYTES = 16;
const NONCE_BYTES = 12;

/** @throws BackupError unless every line is a key of 64 hexadecimal digits */
export function parseKeys(file: string, text: string): ArchiveKeys {
  const lines = text.split('\n').map((line) => line.trim());
  const keys = lines.filter((line) => line !== '');
  if (keys.length > 0 && keys.every((key) => /^[0-9a-f]{64}$/i.test(key)))
    return keys.map((key) => Buffer.from(key, 'hex'));
  throw new BackupError(
    `${file}: each line must be a key of 64 hexadecimal digits; generate one with: openssl rand -hex 32`,
  );
}

export class KeyMissing extends PermanentError {}

/** @throws KeyMissing if `keys` does not contain the object's key */
export function keyFor({ key_id }: Encryption, keys: ArchiveKeys): Buffer {
  const found = keys.find((key) => keyId(key) === key_id);
  if (found !== undefined) return found;
  throw new KeyMissing(
    `the object is encrypted with key ${key_id}, which was not provided: set --encryption-key-file, or ` +
      'encryptionSecretName on Kubernetes',
  );
}

export function newEncryption(key: Buffer): Encryption {
  return { cipher: 'AES-256-GCM', key_id: keyId(key), salt: randomBytes(32).toString('hex') };
}

/** @param header the object's header, which is authenticated but not encrypted */
export async function* encrypt(
  content: AsyncIterable<Uint8Array>,
  key: Buffer,
  { salt }: Encryption,
  header: Buffer,
): AsyncGenerator<Uint8Array, void> {
  const objectKey = derived(key, Buffer.from(salt, 'hex'), 'object', 32);
  for await (const { part, nonce } of numbered(inParts(content, CHUNK_BYTES))) {
    const cipher = createCipheriv('aes-256-gcm', objectKey, nonce).setAAD(header);
    yield Buffer.concat([cipher.update(part), cipher.final(), cipher.getAuthTag()]);
  }
}

/** @throws BackupError if any part was modified */
export async function* decrypt(
  content: AsyncIterable<Uint8Array>,
  key: Buffer,
  { salt }: Encryption,
  header: Buffer,
): AsyncGenerator<Uint8Array, void> {
  const objectKey = derived(key, Buffer.from(salt, 'hex'), 'object', 32);
  for await (const { part, nonce } of numbered(inParts(content, CHUNK_BYTES + TAG_BYTES))) {
    if (part.length < TAG_BYTES) throw new ObjectCorrupt('the object is corrupt: its encrypted data is truncated');
    const decipher = createDecipheriv('aes-256-gcm', objectKey, nonce).setAAD(header);
    decipher.setAuthTag(part.subarray(-TAG_BYTES));
    const text = decipher.update(part.subarray(0, -TAG_BYTES));
    try {
      decipher.final();
    } catch (error) {
      throw new ObjectCorrupt('the object is corrupt: its encrypted data failed authentication', { cause: error });
    }
    yield text;
  }
}

/** Identifies a key without revealing it. */
export function keyId(key: Buffer): string {
  return derived(key, Buffer.alloc(0), 'key id', 8).toString('hex');
}

function derived(key: Buffer, salt: Buffer, purpose: string, sizeBytes: number): Buffer {
  return Buffer.from(hkdfSync('sha256', key, salt, `quorate archive ${purpose}`, sizeBytes));
}

async function* numbered(parts: AsyncIterable<Buffer>): AsyncGenerator<{ part: Buffer; nonce: Buffer }, void> {
  let number = 0;
  let waiting: Buffer | null = null;
  for await (const part of parts) {
    if (waiting !== null) yield { part: waiting, nonce: nonceOf(number++, false) };
    waiting = part;
  }
  if (waiting !== null) yield { part: waiting, nonce: nonceOf(number, true) };
}

function nonceOf(number: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(NONCE_BYTES);
  nonce.writeUInt32BE(number);
  nonce[NONCE_BYTES - 1] = isLast ? 1 : 0;
  return nonce;
}
