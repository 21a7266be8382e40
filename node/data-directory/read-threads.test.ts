import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import type { Pacer } from '../admission/pacer.ts';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import type { EngineReader, RequestLifetime } from '../store/engine/engine.ts';
import { pacedRead, type WrapReader } from '../store/read/paced-read.ts';
import { reportingDamage } from './damage-reporting.ts';
import { DataDamaged } from './errors.ts';
import { parsePoolSize, ReadThreads } from './read-threads.ts';
import { openRocksDbEngine, RocksDbReader } from './rocksdb-engine.ts';

const KEYS = Array.from({ length: 101 }, (_, n) => Buffer.from(`${n}`));
const ENDLESS: RequestLifetime = { onEnd: () => () => {} };
const RANGE = { from: Buffer.from('0'), to: Buffer.from('z') };

/** A confined reader on which each key is its own value, and each read occupies a thread for a moment. */
function confinedReader(poolSize: number) {
  const disk = {
    delay: setImmediate as () => Promise<unknown>,
    isCold: true,
    isBroken: false,
    reads: 1,
    busy: 0,
    peakBusy: 0,
    openIterators: 0,
  };
  const read = async <T>(result: T): Promise<T> => {
    disk.peakBusy = Math.max(disk.peakBusy, ++disk.busy);
    if (disk.isCold) disk.reads += 1;
    await disk.delay();
    disk.busy -= 1;
    if (disk.isBroken) throw new Error('broken');
    return result;
  };
  const snapshot: EngineReader = {
    get: (key) => read(key as Buffer),
    getMany: (keys) => read(keys as Buffer[]),
    scan: () => read([]),
    pages: async function* () {
      disk.openIterators += 1;
      try {
        for (;;) yield await read([]);
      } finally {
        disk.openIterators -= 1;
      }
    },
    yieldTurn: () => setImmediate(),
  };
  const threads = new ReadThreads(poolSize, () => disk.reads);
  const confine = (request = ENDLESS) => threads.confine(snapshot, request);
  return { disk, confine, reader: confine() };
}

test('a cold lookup runs in concurrent parts, and a small read does not wait for them', async () => {
  const { disk, reader } = confinedReader(18);
  const values = reader.getMany(KEYS);
  assert.equal(disk.busy, 8);
  const value = reader.get(KEYS[0]!);
  assert.equal(disk.busy, 9);
  assert.deepEqual([await values, await value], [KEYS, KEYS[0]]);
});

test('small lookups and warm lookups are not split', async () => {
  const { disk, reader } = confinedReader(18);
  await reader.getMany(KEYS.slice(0, 7));
  assert.equal(disk.peakBusy, 1);
  disk.isCold = false;
  await reader.getMany(KEYS);
  disk.peakBusy = 0;
  await reader.getMany(KEYS);
  assert.equal(disk.peakBusy, 1);
});

for (const [value, threads] of [
  ['18', 12],
  ['6', 4],
  [undefined, 3],
  ['2', 1],
  ['0', 1],
  ['many', 1],
] as const) {
  test(`a thousand cold lists occupy ${threads} of the threads if UV_THREADPOOL_SIZE is ${value}`, async () => {
    const { disk, reader } = confinedReader(parsePoolSize(value));
    const list = async (): Promise<void> => {
      await reader.scan(RANGE, { limit: 1 });
      for await (const _ of reader.pages(RANGE, { pageRows: 1 })) {
        assert.deepEqual(await reader.getMany(KEYS), KEYS);
        break;
      }
    };
    await Promise.all(Array.from({ length: 1000 }, list));
    assert.deepEqual([disk.peakBusy, disk.openIterators], [threads, 0]);
  });
}

test('a failed read releases its thread', async () => {
  const { disk, reader } = confinedReader(1);
  disk.isBroken = true;
  await assert.rejects(reader.getMany(KEYS), /broken/);
  disk.isBroken = false;
  assert.deepEqual(await reader.getMany(KEYS), KEYS);
});

test('paced reads of RocksDB are confined, and queued reads end when the engine closes', async (t) => {
  await using directory = await temporaryDirectory();
  const engine = reportingDamage(await openRocksDbEngine(directory.path), assert.fail);
  await engine.write(KEYS.map((key) => ({ kind: 'Put', key, value: key })));
  const snapshot = engine.snapshot();
  const pacer: Pacer = {
    rowsScanned: 0,
    countUnpacedRows() {},
    pace: () => undefined,
    tryHold: () => true,
    release() {},
    endTurn() {},
    ...ENDLESS,
  };
  const confine = t.mock.method(ReadThreads.prototype, 'confine');
  const values = await pacedRead(
    pacer,
    (wrap) => wrap(snapshot).getMany(KEYS),
    () => 0,
  );
  const confinedReads = confine.mock.callCount();
  // A read that never ended would keep its thread from the engine that replaces this one.
  const reader = snapshot.forClient!(ENDLESS);
  const reads = KEYS.flatMap(() => [
    reader.getMany(KEYS),
    reader.scan(RANGE, { limit: 1 }),
    Readable.from(reader.pages(RANGE, { pageRows: 1 })).toArray(),
  ]);
  await Promise.all([Promise.allSettled(reads), engine.close()]);
  assert.deepEqual([values, confinedReads], [KEYS, 1]);
});

test('the read of another request does not wait for all queued reads of one request', async () => {
  const { disk, reader, confine } = confinedReader(6);
  const many = Promise.all(KEYS.map((key) => reader.get(key)));
  await confine().get(KEYS[0]!);
  assert.ok(disk.reads < 20, `it waited for ${disk.reads} reads`);
  assert.deepEqual(await many, KEYS);
});

test('the queued reads of a canceled request fail at once, even while the disk hangs', async () => {
  const { disk, reader, confine } = confinedReader(6);
  const hang = Promise.withResolvers<void>();
  disk.delay = () => hang.promise;
  const others = Promise.all(KEYS.map((key) => reader.get(key)));
  const admission = testAdmission();
  const request = admission.begin(testClient(admission), 'read');
  let failedReads = 0;
  const read = async (wrap: WrapReader) => {
    const paced = wrap({ forClient: confine } as EngineReader);
    await Promise.all(KEYS.map((key) => paced.get(key).catch(() => (failedReads += 1))));
  };
  const reading = pacedRead(request, read, () => 0);
  await setImmediate();
  request.end('Canceled');
  await setImmediate();
  assert.equal(failedReads, KEYS.length);
  await assert.rejects(confine(request).get(KEYS[0]!), /canceled/);
  hang.resolve();
  assert.deepEqual([await others, await reading], [KEYS, undefined]);
  assert.equal(disk.reads, 1 + KEYS.length);
});

test('a request that ends after its reads leaves the queue of other requests intact', async () => {
  const { reader, confine } = confinedReader(6);
  const admission = testAdmission();
  const request = admission.begin(testClient(admission), 'read');
  const own = confine(request);
  await Promise.all(KEYS.map((key) => own.get(key)));
  const others = Promise.all(KEYS.map((key) => reader.get(key)));
  request.end('OK');
  assert.deepEqual(await others, KEYS);
});

test('confined reads report damage', async (t) => {
  await using directory = await temporaryDirectory();
  const report = t.mock.fn();
  const engine = reportingDamage(await openRocksDbEngine(directory.path), report);
  const fail = () => Promise.reject(new DataDamaged(directory.path, 0, 'checksum mismatch'));
  t.mock.method(RocksDbReader.prototype, 'getMany', fail);
  t.mock.method(RocksDbReader.prototype, 'scan', fail);
  const reader = engine.snapshot().forClient!(ENDLESS);
  const pages = reader.pages(RANGE, { pageRows: 1, avoidsReadAhead: true })[Symbol.asyncIterator]();
  const reads = [reader.get(KEYS[0]!), reader.getMany(KEYS), reader.scan(RANGE, { limit: 1 }), pages.next()];
  await Promise.allSettled(reads);
  await engine.close();
  assert.equal(report.mock.callCount(), reads.length);
});
