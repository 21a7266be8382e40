import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import type { Engine } from '../store/engine/engine.ts';
import { openRocksDbEngine } from './rocksdb-engine.ts';
import { StateDirectories } from './state-directories.ts';
import { systemDisk } from './system-disk.ts';

const ROWS = 450_000;
const BATCH_ROWS = 5000;
const keyOf = (at: number): Buffer => Buffer.from(`k${1_000_000 + at}`);
const bytesRead = (): number => Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'latin1'))![1]);

const skip = process.platform !== 'linux' && 'platform: only Linux counts the bytes that a process reads';
const everything = { spareBytes: async () => Number.POSITIVE_INFINITY, shouldContinue: async () => true };

test('a lookup in an SST file with many rows reads about one block', { skip }, async () => {
  await using directory = await temporaryDirectory();
  const engine = await openRocksDbEngine(directory.path);
  try {
    const value = Buffer.alloc(20);
    for (let first = 0; first < ROWS; first += BATCH_ROWS) {
      // The first row makes all flushed files overlap, so that the compaction merges them.
      const rows = [0, ...Array.from({ length: BATCH_ROWS }, (_, at) => first + at)];
      await engine.write(rows.map((at) => ({ kind: 'Put', key: keyOf(at), value })));
    }
    await engine.reclaim(everything);
    await engine.get(keyOf(0));
    const before = bytesRead();
    assert.deepEqual(await engine.get(keyOf(ROWS / 2)), value);
    assert.ok(bytesRead() - before < 32 << 10, `${bytesRead() - before} bytes`);
  } finally {
    await engine.close();
  }
});

/** Writes an SST file whose index has about 4 MiB. */
async function writeLongKeys(engine: Engine): Promise<void> {
  const short = Array.from({ length: 2000 }, (_, at) => keyOf(at));
  const long = short.slice(0, 40).map((suffix) => Buffer.concat([Buffer.alloc(100_000, 'x'), suffix]));
  await engine.write([...short, ...long].map((key) => ({ kind: 'Put', key, value: Buffer.alloc(20) })));
  await engine.reclaim(everything);
}

async function restoreLongKeys(directory: string, maxIndexBytes: number): Promise<Engine> {
  const openEngine = (path: string) => openRocksDbEngine(path, maxIndexBytes);
  const states = new StateDirectories(systemDisk, directory, { openEngine, openStagedEngine: openRocksDbEngine }, []);
  const staged = await states.stage();
  await writeLongKeys(staged.engine);
  assert.ok((await staged.engine.indexBytes!()) < 1 << 20);
  return states.promote(staged);
}

test('long keys do not slow down lookups of other keys in their SST file', { skip }, async () => {
  await using directory = await temporaryDirectory();
  const engine = await restoreLongKeys(directory.path, 8 << 20);
  try {
    await engine.get(keyOf(0));
    const before = bytesRead();
    assert.notEqual(await engine.get(keyOf(1000)), null);
    assert.ok(bytesRead() - before < 32 << 10, `${bytesRead() - before} bytes`);
    assert.ok((await engine.indexBytes!()) > 3 << 20);
  } finally {
    await engine.close();
  }
});

test('a store whose indexes exceed the limit opens without holding them', async () => {
  await using directory = await temporaryDirectory();
  const engine = await restoreLongKeys(directory.path, 1 << 20);
  try {
    assert.notEqual(await engine.get(keyOf(1000)), null);
    assert.ok((await engine.indexBytes!()) < 1 << 20);
  } finally {
    await engine.close();
  }
});
