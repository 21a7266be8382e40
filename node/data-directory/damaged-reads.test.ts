/** Every read of a damaged database returns the right rows, or reports the damage. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import test from 'node:test';
import RocksDB from 'rocksdb-native';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import type { EngineOperation, EngineReader, KeyRange } from '../store/engine/engine.ts';
import { DataDamaged } from './errors.ts';
import { openRocksDbEngine } from './rocksdb-engine.ts';

type Read = (reader: EngineReader) => Promise<unknown>;

const BLOCK_BYTES = 8 << 10;
const keys = Array.from({ length: 32 }, (_, at) => Buffer.from(`k${10 + at}`));
/** Before all keys, a live key, between two keys, a deleted key, and after all keys. */
const bounds = ['', 'k14', 'k22x', 'k31', 'z'].map((bound) => Buffer.from(bound));

/** The value does not compress, so that the keys span several blocks. */
function put(key: Buffer, version = ''): EngineOperation {
  const value = createHash('shake256', { outputLength: 1000 }).update(key).update(version).digest();
  return { kind: 'Put', key, value };
}

/** One file each. A read that skipped the second file would return outdated rows. */
const batches: readonly (readonly EngineOperation[])[] = [
  keys.map((key) => put(key)),
  [
    ...keys.filter((_, at) => at % 2 === 0).map((key) => put(key, 'newer')),
    { kind: 'Delete', key: Buffer.from('k31') },
    { kind: 'DeleteRange', from: Buffer.from('k17'), to: Buffer.from('k20') },
  ],
];

function rangeReads(range: KeyRange, reverse: boolean): [string, Read][] {
  const name = (options: object) => `[${range.from}, ${range.to}) ${JSON.stringify({ ...options, reverse })}`;
  const scans = [{ limit: 1, keysOnly: true }, { limit: 100 }, { limit: 100, maxBytes: 2000 }];
  const pagings = [
    { pageRows: 16, pageBytes: 4000 },
    { pageRows: 16, avoidsReadAhead: true },
  ];
  return [
    ...scans.map((one): [string, Read] => [name(one), (reader) => reader.scan(range, { ...one, reverse })]),
    ...pagings.map((one): [string, Read] => [
      name(one),
      (reader) => Readable.from(reader.pages(range, { ...one, reverse })).toArray(),
    ]),
  ];
}

const ranges = bounds.flatMap((from, at) => bounds.slice(at + 1).map((to) => ({ from, to })));
const reads: readonly [string, Read][] = [
  ...bounds.map((key): [string, Read] => [`get ${key}`, (reader) => reader.get(key)]),
  ['getMany', (reader) => reader.getMany(keys)],
  ...ranges.flatMap((range) => [...rangeReads(range, false), ...rangeReads(range, true)]),
];

function asDamaged(error: unknown): 'Damaged' {
  if (error instanceof DataDamaged) return 'Damaged';
  throw error;
}

/** The outcomes of all reads on the engine, and then on a snapshot. */
async function readAll(directory: string): Promise<unknown[]> {
  const engine = await openRocksDbEngine(directory).catch(asDamaged);
  if (engine === 'Damaged') return [];
  const snapshot = engine.snapshot();
  try {
    return await Promise.all(
      [engine, snapshot].flatMap((reader) => reads.map(([, read]) => read(reader).catch(asDamaged))),
    );
  } finally {
    await snapshot.close();
    await engine.close();
  }
}

/** An offset in each data block, and several in the filter, the index and the other blocks at the end of the file. */
function offsetsIn(sizeBytes: number): number[] {
  const inData = Array.from({ length: Math.floor(sizeBytes / BLOCK_BYTES) }, (_, at) => (at + 0.5) * BLOCK_BYTES);
  return [...inData, ...[1, 80, 600, 1100, 1150, 1200, 1250, 1300].map((bytes) => sizeBytes - bytes)];
}

test('a flipped bit never changes the result of a read', async () => {
  await using directory = await temporaryDirectory();
  const intact = join(directory.path, 'intact');
  const engine = await openRocksDbEngine(intact);
  for (const batch of batches) {
    await engine.write(batch);
    await engine.flush();
  }
  await engine.close();
  const expected = await readAll(intact);
  const reporting = new Set<string>();
  for (const file of readdirSync(intact).filter((name) => name.endsWith('.sst'))) {
    const bytes = readFileSync(join(intact, file));
    for (const offset of offsetsIn(bytes.length)) {
      const damaged = join(directory.path, `${file}-${offset}`);
      cpSync(intact, damaged, { recursive: true });
      writeFileSync(join(damaged, file), bytes.with(offset, bytes[offset]! ^ 1));
      for (const [at, outcome] of (await readAll(damaged)).entries()) {
        const [name] = reads[at % reads.length]!;
        if (outcome === 'Damaged') reporting.add(name);
        else assert.deepEqual(outcome, expected[at], `${name} is wrong after a flip in byte ${offset} of ${file}`);
      }
    }
  }
  // The lookup of an absent key may need no block.
  const unaffected = reads
    .map(([name]) => name)
    .filter((name) => !reporting.has(name) && !/^get (|k22x|z)$/.test(name));
  assert.deepEqual(unaffected, []);
});

test('a reverse read that misses rows once, as after a transient error or before a write, is repeated', async (t) => {
  await using directory = await temporaryDirectory();
  const engine = await openRocksDbEngine(directory.path);
  const { iterator } = RocksDB.prototype;
  const { mock } = t.mock.method(RocksDB.prototype, 'iterator');
  try {
    await engine.write(batches[0]!);
    for (const [name, read] of rangeReads(ranges[0]!, true)) {
      const expected = await read(engine);
      mock.mockImplementationOnce(function (this: RocksDB) {
        return iterator.call(this, { gte: Buffer.from('z') });
      });
      assert.deepEqual(await read(engine), expected, name);
    }
  } finally {
    await engine.close();
  }
});
