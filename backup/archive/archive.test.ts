import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { zstdDecompressSync } from 'node:zlib';
import { BackupError } from '../error.ts';
import { pack, unpack } from './archive.ts';
import { parseKeys } from './encryption.ts';

async function* inPieces(bytes: Buffer, size: number): AsyncGenerator<Buffer, void> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

const parsed = (text: string): readonly Buffer[] => parseKeys('keys', text);
const oldKey = 'a'.repeat(64);
const newKey = 'b'.repeat(64);

const content = Buffer.concat(Array.from({ length: 30_000 }, (_, at) => Buffer.from(`row ${at * at}\n`)));

test('pack and unpack round-trip with any chunk boundaries', async () => {
  for (const keys of [[], parsed(newKey)]) {
    for (const original of [content, content.subarray(0, 100), Buffer.alloc(0)]) {
      const packed = await buffer(pack(inPieces(original, 1000), keys));
      for (const size of [packed.length < 1000 ? 1 : 999, 4096, packed.length]) {
        assert.ok((await buffer(unpack(inPieces(packed, size), keys))).equals(original), `cut at ${size}`);
      }
    }
  }
});

test('plain zstd can decompress an unencrypted object', async () => {
  const packed = await buffer(pack(inPieces(content, 1000), []));
  assert.ok(packed.length < content.length / 2);
  assert.ok(zstdDecompressSync(packed).equals(content));
});

test('rejects corrupt, truncated and foreign objects', async () => {
  const packed = await buffer(pack(inPieces(content, 1000), []));
  const flipped = Buffer.from(packed);
  flipped[packed.length >> 1]! ^= 1;
  const newer = Buffer.from(packed);
  newer.write('9', packed.indexOf('1}'));
  for (const [object, reason] of [
    [packed.subarray(0, packed.length - 1), /the object is corrupt: unexpected end/],
    [packed.subarray(0, 20), /the object is corrupt: its header/],
    [packed.subarray(0, 3), /was not created by quorate backup/],
    [Buffer.alloc(0), /was not created by quorate backup/],
    [Buffer.from('some other file'), /was not created by quorate backup/],
    [flipped, /the object is corrupt/],
    [newer, /has format 9, but this version supports formats up to 1/],
  ] as const) {
    await assert.rejects(buffer(unpack(inPieces(object, 1000), [])), (error: Error) => {
      assert.ok(error instanceof BackupError, String(error));
      assert.match(error.message, reason);
      return true;
    });
  }
});

test('passes errors of the source through unchanged', async () => {
  const lost = new Error('the connection is lost');
  const broken = async function* (): AsyncGenerator<Buffer, void> {
    yield (await buffer(pack(inPieces(content, 1000), []))).subarray(0, 5000);
    throw lost;
  };
  await assert.rejects(buffer(unpack(broken(), [])), lost);
  await assert.rejects(buffer(pack(broken(), [])), lost);
});

test('closes the source stream, also when the header is rejected', async () => {
  const object = await buffer(pack(inPieces(content, 1000), parsed(oldKey)));
  for (const [text, stored, pieceBytes] of [
    [newKey, object, 1000],
    [newKey, object, 5],
    [oldKey, Buffer.alloc(5000), 1000],
  ] as const) {
    let isOpen = false;
    const connection = async function* (): AsyncGenerator<Buffer, void> {
      isOpen = true;
      try {
        yield* inPieces(stored, pieceBytes);
      } finally {
        isOpen = false;
      }
    };
    await assert.rejects(buffer(unpack(connection(), parsed(text))), BackupError);
    assert.equal(isOpen, false);
  }
});

test('reads old objects with the old key after a key rotation', async () => {
  const object = await buffer(pack(inPieces(content, 1000), parsed(oldKey)));
  const read = (text: string): Promise<Buffer> => buffer(unpack(inPieces(object, 1000), parsed(text)));
  assert.ok((await read(`${newKey}\n${oldKey}\n`)).equals(content));
  await assert.rejects(
    read(newKey),
    /encrypted with key [0-9a-f]{16}, which was not provided: set --encryption-key-file, or encryptionSecretName on Kubernetes$/,
  );
  for (const wrong of ['', 'secret', `${oldKey}0`]) {
    assert.throws(() => parsed(wrong), {
      message: /^keys: each line must be a key of 64 hexadecimal digits; generate one with/,
    });
  }
});

test('detects modified, truncated and reordered encrypted data', async () => {
  const keys = parsed(newKey);
  // Incompressible data fills several chunks.
  const noise = createHash('shake256', { outputLength: 300_000 }).update('noise').digest();
  const object = await buffer(pack(inPieces(noise, 1000), keys));
  const headerEnd = 8 + object.readUInt32LE(4);
  const piece = (64 << 10) + 16;
  const [start, first, second, rest] = [0, headerEnd, headerEnd + piece, headerEnd + 2 * piece].map((from, at, all) =>
    object.subarray(from, all[at + 1]),
  ) as [Buffer, Buffer, Buffer, Buffer];
  assert.ok(rest.length > 0);
  const flipped = Buffer.from(object);
  flipped[headerEnd + 5]! ^= 1;
  const otherSalt = Buffer.from(object);
  otherSalt[headerEnd - 5]! ^= 1;
  for (const changed of [
    flipped,
    otherSalt,
    Buffer.concat([start, first, second]),
    Buffer.concat([start, second, first, rest]),
    Buffer.concat([start, first, rest]),
    object.subarray(0, object.length - 1),
    start,
  ]) {
    await assert.rejects(buffer(unpack(inPieces(changed, 1000), keys)), /the object is corrupt/);
  }
});
