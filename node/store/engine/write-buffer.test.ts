import assert from 'node:assert/strict';
import test from 'node:test';
import type { MemoryEngine } from '../testing/memory-engine.ts';
import { bootstrappedEngine, copyOf, del, isolatedEngine, put, StoreUnderTest } from '../testing/store-under-test.ts';
import { BlockCounts } from './block-counts.ts';
import type { IsolatedEngine } from './isolated-engine.ts';
import { type Applied, appliedRowKey, decodeApplied, readMeta } from './layout/meta.ts';
import { currentKey } from './layout/row-keys.ts';
import type { Version } from './layout/row-values.ts';
import { LeaseChanges } from './leases/lease-changes.ts';
import { WriteBuffer } from './write-buffer.ts';

const BOOTSTRAPPED = await bootstrappedEngine();
const META = await readMeta(BOOTSTRAPPED);
const NONE = { keys: 0, sizeBytes: 0 };

function appliedAt(index: number): Applied {
  const counters = { revision: index, compactedRevision: 0, timeMs: 0, keyCount: 0, leaseCount: 0, generation: 0 };
  return { index, term: 1, ...counters, storedResults: [NONE, NONE] };
}

function versionOf(key: string, revision: number, bytes = 1): Version {
  const value = Buffer.alloc(bytes, revision);
  const numbers = { createRevision: revision, modRevision: revision, sub: 0, version: 1, lease: 0n };
  return { key: Buffer.from(key), value, valueBytes: bytes, ...numbers };
}

/** An engine whose writes start but do not complete until `resume`. */
class Stalled {
  readonly engine: MemoryEngine;
  readonly writeBuffer: WriteBuffer;
  writes = 0;
  #waiting = Promise.withResolvers<void>();

  static async create(): Promise<Stalled> {
    const engine = await copyOf(BOOTSTRAPPED);
    return new Stalled(engine, await isolatedEngine(engine));
  }

  constructor(engine: MemoryEngine, isolated: IsolatedEngine) {
    const counts = new BlockCounts([{ from: '', count: 0, last: null }]);
    this.engine = engine;
    this.writeBuffer = new WriteBuffer(isolated, () => ({ operations: [], counts }));
    this.engine.beforeWrite = () => {
      this.writes += 1;
      return this.#waiting.promise;
    };
  }

  add(index: number, ...changed: readonly (readonly [string, Version | null])[]): void {
    const versions = changed.map(([keyText, version]) => ({ keyText, version, wasStored: true }));
    this.writeBuffer.applied({
      entries: [],
      meta: { ...META, applied: appliedAt(index) },
      events: [],
      versions,
      unlisted: null,
      hasRaisedRevision: false,
      leases: new LeaseChanges(new Map()),
      storedResults: new Map(),
      operations: [],
      deletedKeys: 0,
    });
  }

  resume(): void {
    this.#waiting.resolve();
    this.#waiting = Promise.withResolvers();
  }

  fail(error: Error): void {
    this.#waiting.reject(error);
  }

  async appliedIndex(): Promise<number | null> {
    const row = await this.engine.get(appliedRowKey);
    return row === null ? null : decodeApplied(row).index;
  }
}

test('changes in flight to the engine stay readable, and newer changes take precedence', async () => {
  const stalled = await Stalled.create();
  const { writeBuffer } = stalled;
  stalled.add(1, ['a', versionOf('a', 1)], ['b', versionOf('b', 1)], ['c', versionOf('c', 1)]);
  const first = writeBuffer.write();
  await new Promise(setImmediate);
  stalled.add(2, ['b', versionOf('b', 2)], ['c', null]);
  assert.deepEqual(
    ['a', 'b', 'c', 'd'].map((key) => writeBuffer.find(key)?.modRevision ?? writeBuffer.find(key)),
    [1, 2, null, undefined],
  );
  stalled.resume();
  await first;
  assert.equal(await stalled.appliedIndex(), 1);
  assert.deepEqual(
    ['a', 'b', 'c'].map((key) => writeBuffer.find(key)?.modRevision ?? writeBuffer.find(key)),
    [undefined, 2, null],
  );
  const second = writeBuffer.write();
  await new Promise(setImmediate);
  stalled.resume();
  await second;
  assert.ok(writeBuffer.isEmpty && writeBuffer.write() === null);
  assert.equal(await stalled.appliedIndex(), 2);
  assert.equal(await stalled.engine.get(currentKey(Buffer.from('c'))), null);
});

test('all write requests during a write share the next one', async () => {
  const stalled = await Stalled.create();
  stalled.add(1);
  const asked = [stalled.writeBuffer.write()];
  await new Promise(setImmediate);
  for (let index = 2; index < 10; index += 1) {
    stalled.add(index);
    asked.push(stalled.writeBuffer.write());
  }
  stalled.resume();
  await asked[0];
  await new Promise(setImmediate);
  stalled.resume();
  for (const write of asked) await write;
  assert.equal(stalled.writes, 2);
  assert.equal(await stalled.appliedIndex(), 9);
});

test('a stalled engine applies backpressure before memory grows', async () => {
  const stalled = await Stalled.create();
  let index = 0;
  const pour = async (): Promise<void> => {
    while (index < 1000) {
      await stalled.writeBuffer.waitForCapacity();
      stalled.add(++index, [`k${index}`, versionOf('k', index, 100_000)]);
    }
  };
  const poured = pour();
  await new Promise(setImmediate);
  await new Promise(setImmediate);
  assert.ok(index > 10 && index < 30, `${index} values of 100 KB were taken`);
  stalled.engine.beforeWrite = async () => {};
  stalled.resume();
  await poured;
  await stalled.writeBuffer.write();
  assert.equal(await stalled.appliedIndex(), 1000);
});

test('after a failed write, nothing more is written and every caller gets the error', async () => {
  const stalled = await Stalled.create();
  const { writeBuffer } = stalled;
  stalled.add(1, ['a', versionOf('a', 1, 1 << 20)]);
  const first = writeBuffer.write();
  await new Promise(setImmediate);
  stalled.add(2, ['b', versionOf('b', 2, 1 << 20)]);
  const next = writeBuffer.write();
  stalled.fail(new Error('no space'));
  await assert.rejects(first!, /no space/);
  await assert.rejects(next!, /no space/);
  await assert.rejects(writeBuffer.write()!, /no space/);
  await assert.rejects(writeBuffer.waitForCapacity(), /no space/);
  await assert.rejects(writeBuffer.holdView(), /no space/);
  assert.equal(stalled.writes, 1);
  assert.equal(writeBuffer.find('a')?.modRevision, 1);
});

test('a deleted key needs a write only if the engine has its row', async (t) => {
  const subject = await StoreUnderTest.create();
  await subject.apply(put('old', '1'));
  await subject.store.writeBack();
  const write = t.mock.method(subject.engine, 'write');
  for (const command of [del('old'), put('old', '2'), del('old'), put('new', '1'), put('new', '2'), del('new')]) {
    await subject.apply(command);
  }
  await subject.store.writeBack();
  const operations = write.mock.calls.flatMap(({ arguments: [batch] }) => batch);
  const deleted = operations.flatMap((operation) => (operation.kind === 'Delete' ? [operation.key] : []));
  const isDeleted = (key: string): boolean => deleted.some((row) => currentKey(Buffer.from(key)).equals(row));
  assert.deepEqual([isDeleted('old'), isDeleted('new')], [true, false]);
});
