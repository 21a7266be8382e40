/**
 * Encrypts the content of objects: AES-256-GCM, in pieces, so that what is read was verified however large the object
 * is. Each object has a key of its own, derived from that of the user; a piece's number, and whether it is the last, are
 * its nonce. So pieces that are missing, changed or in another order are noticed.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { z } from 'zod';
import { BackupError, LastingError } from '../error.ts';
import { inParts } from '../streams/in-parts.ts';

/** Keys of 32 bytes. The first one encrypts; all of them read, so that old backups outlive a change of the key. */
export type ArchiveKeys = readonly Buffer[];

/** What an object says about its encryption. */
export const encryptionSchema = z.object({
  cipher: z.literal('AES-256-GCM'),
  key_id: z.string(),
  salt: z.string().regex(/^[0-9a-f]{64}$/),
});
type Encryption = z.infer<typeof encryptionSchema>;

const PIECE_BYTES = 64 << 10;
const TAG_BYTES = 16;
const NONCE_BYTES = 12;

/** @throws BackupError when the text is not one key a line, each of 64 hexadecimal digits */
export function parseKeys(file: string, text: string): ArchiveKeys {
  const lines = text.split('\n').map((line) => line.trim());
  const keys = lines.filter((line) => line !== '');
  if (keys.length > 0 && keys.every((key) => /^[0-9a-f]{64}$/i.test(key)))
    return keys.map((key) => Buffer.from(key, 'hex'));
  throw new BackupError(
    `${file}: each line must be a key of 64 hexadecimal digits; generate one with: openssl rand -hex 32`,
  );
}

export class KeyMissing extends LastingError {}

/** @throws KeyMissing when the key is not among these */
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

/** @param header is not encrypted, and vouched for like the content */
export async function* encrypt(
  content: AsyncIterable<Uint8Array>,
  key: Buffer,
  { salt }: Encryption,
  header: Buffer,
): AsyncGenerator<Uint8Array, void> {
  const objectKey = derived(key, Buffer.from(salt, 'hex'), 'object', 32);
  for await (const { part, nonce } of numbered(inParts(content, PIECE_BYTES))) {
    const cipher = createCipheriv('aes-256-gcm', objectKey, nonce).setAAD(header);
    yield Buffer.concat([cipher.update(part), cipher.final(), cipher.getAuthTag()]);
  }
}

/** @throws BackupError when any of it is not as it was made */
export async function* decrypt(
  content: AsyncIterable<Uint8Array>,
  key: Buffer,
  { salt }: Encryption,
  header: Buffer,
): AsyncGenerator<Uint8Array, void> {
  const objectKey = derived(key, Buffer.from(salt, 'hex'), 'object', 32);
  for await (const { part, nonce } of numbered(inParts(content, PIECE_BYTES + TAG_BYTES))) {
    if (part.length < TAG_BYTES) throw new BackupError('the object is corrupt: its encrypted data is truncated');
    const decipher = createDecipheriv('aes-256-gcm', objectKey, nonce).setAAD(header);
    decipher.setAuthTag(part.subarray(-TAG_BYTES));
    const text = decipher.update(part.subarray(0, -TAG_BYTES));
    try {
      decipher.final();
    } catch (error) {
      throw new BackupError('the object is corrupt: its encrypted data failed authentication', { cause: error });
    }
    yield text;
  }
}

/** Tells keys apart, and nothing about them. */
function keyId(key: Buffer): string {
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
