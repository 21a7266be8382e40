import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { temporaryDirectory } from '../../../test/harness/temporary-directory.ts';
import { compressionOf, decompress } from './compressed.ts';
import { zipOf } from './testing/zip.ts';

const snapshot = Buffer.from(Array.from({ length: 100_000 }, (_, n) => n).join());

/** Null if the bytes are not compressed. */
async function decompressed(bytes: Buffer): Promise<Buffer | null> {
  await using directory = await temporaryDirectory();
  const [from, to] = [join(directory.path, 'from'), join(directory.path, 'to')];
  await writeFile(from, bytes);
  const compression = await compressionOf(from);
  if (compression === null) return null;
  await decompress(from, compression, to);
  return await readFile(to);
}

test('reads gzip and the variants of zip', async () => {
  const variants = {
    gzip: gzipSync(snapshot),
    'gzip with two members': Buffer.concat([gzipSync(snapshot.subarray(0, 99)), gzipSync(snapshot.subarray(99))]),
    deflated: zipOf({ snapshot }),
    stored: zipOf({ snapshot }, { method: 0 }),
    zip64: zipOf({ 'a/': Buffer.alloc(0), 'a/snapshot': snapshot }, { isZip64: true }),
    macOS: zipOf({ snapshot, '__MACOSX/._snapshot': Buffer.from('metadata') }),
  };
  for (const [name, bytes] of Object.entries(variants)) assert.ok((await decompressed(bytes))?.equals(snapshot), name);
});

test('an uncompressed or empty file has no compression', async () => {
  for (const bytes of [snapshot, Buffer.alloc(0)]) assert.equal(await decompressed(bytes), null);
});

test('says what to do with an archive that it cannot read', async () => {
  await assert.rejects(
    decompressed(zipOf({ a: snapshot, b: snapshot })),
    /zip file .*from: it holds 2 files .* Extract/,
  );
  await assert.rejects(decompressed(zipOf({ snapshot }, { method: 93 })), /uses compression method 93\. Extract/);
  for (const whole of [gzipSync(snapshot), zipOf({ snapshot })]) {
    for (const length of [4, 50, whole.length - 10]) {
      await assert.rejects(
        decompressed(whole.subarray(0, length)),
        /^SnapshotDamaged: cannot decompress .* Copy it again$/,
      );
    }
  }
});

test('damage anywhere in the zip directory causes no other error', async () => {
  const whole = zipOf({ a: Buffer.from('content') }, { isZip64: true });
  for (let at = 4; at < whole.length; at += 1) {
    const damaged = Buffer.from(whole).fill(0xff, at, at + 1);
    await decompressed(damaged).catch((error: Error) => assert.equal(error.name, 'SnapshotDamaged', error.stack));
  }
});
