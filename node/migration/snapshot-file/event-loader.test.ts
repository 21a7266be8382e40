import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../test/fast-check.ts';
import { ProtoWriter } from '../../etcd/proto/writer.ts';
import type { Row } from '../../store/engine/engine.ts';
import { SPARSE_INDEX_FORMAT } from '../../store/engine/layout/indexed-events.ts';
import {
  attachmentKey,
  currentKey,
  historyKey,
  leaseKey,
  positionOfHistory,
} from '../../store/engine/layout/row-keys.ts';
import { decodeCurrent, decodeEvent, encodeEvent, encodeLease } from '../../store/engine/layout/row-values.ts';
import { keyCommands } from '../../store/testing/arbitraries.ts';
import { MemoryEngine } from '../../store/testing/memory-engine.ts';
import { StoreUnderTest } from '../../store/testing/store-under-test.ts';
import { decodeEtcdEvent, type EtcdEvent, encodeEtcdEvent } from './etcd-events.ts';
import { EventLoader } from './event-loader.ts';

const HISTORY = historyKey(0, 0)[0];
/** The tables derived from events alone: lease attachments, history, index and latest versions. */
const TABLES = new Set(Buffer.from('ahik'));
const OPTIONS = { format: SPARSE_INDEX_FORMAT, omitsValues: false, maxDeferredBytes: 1 << 20 };

test('loaded events produce the same rows as the original commands, however few are deferred', async () => {
  await fc.assert(
    fc.property(
      fc.array(keyCommands, { maxLength: 60, size: 'max' }),
      fc.integer({ min: 1, max: 9 }),
      fc.record({ omitsValues: fc.boolean(), maxDeferredBytes: fc.constantFrom(0, 300, 1000, 1 << 20) }),
      async (commands, batchEvents, options) => {
        const subject = await StoreUnderTest.create();
        await subject.applyAll(commands);
        await subject.store.settle();
        await subject.store.writeBack();
        const rows = subject.engine.rows.filter(({ key }) => TABLES.has(key[0]!));
        const events = rows.flatMap((row): EtcdEvent[] =>
          row.key[0] === HISTORY ? [decodeEvent(positionOfHistory(row.key), row.value)] : [],
        );
        const engine = new MemoryEngine();
        const loader = new EventLoader(engine, { ...OPTIONS, ...options });
        for (let from = 0; from < events.length; from += batchEvents) {
          await loader.load(events.slice(from, from + batchEvents));
        }
        await loader.finish();
        assert.deepEqual(engine.rows, options.omitsValues ? rows.map(withoutValue) : rows);
        assert.equal(loader.keyCount, rows.filter(({ key }) => key[0] === currentKey(Buffer.alloc(0))[0]).length);
      },
    ),
    { numRuns: 100 },
  );
});

test('a key whose lease is missing is kept, with no lease in either of its rows', async () => {
  const engine = new MemoryEngine();
  const loader = new EventLoader(engine, OPTIONS);
  const [lost, kept] = [Buffer.from('lost'), Buffer.from('kept')];
  const put = (key: Buffer, modRevision: number, lease: bigint): EtcdEvent => {
    const value = Buffer.alloc(2000);
    return { kind: 'Put', sub: 0, item: { key, value, createRevision: modRevision, modRevision, version: 1, lease } };
  };
  await loader.load([put(lost, 2, 7n), put(kept, 3, 8n)]);
  const lease = { id: 8n, ttlSeconds: 5, remainingSeconds: 5, epoch: 1 };
  await engine.write([{ kind: 'Put', key: leaseKey(8n), value: encodeLease(lease) }]);
  assert.equal(await loader.detachFromGoneLeases(), 1);
  const leases = async (key: Buffer, revision: number): Promise<bigint[]> => [
    decodeCurrent(key, (await engine.get(currentKey(key)))!).lease,
    decodeEvent({ revision, sub: 0 }, (await engine.get(historyKey(revision, 0)))!).item.lease,
  ];
  assert.deepEqual(
    [await leases(lost, 2), await leases(kept, 3)],
    [
      [0n, 0n],
      [8n, 8n],
    ],
  );
  assert.equal(decodeCurrent(lost, (await engine.get(currentKey(lost)))!).valueBytes, 2000);
  assert.equal(decodeEvent({ revision: 2, sub: 0 }, (await engine.get(historyKey(2, 0)))!).item.value.length, 2000);
  assert.equal(await engine.get(attachmentKey(7n, lost)), null);
});

test('a key with a negative lease ID is detached and counted, unless a later put changed its lease', async () => {
  const engine = new MemoryEngine();
  const loader = new EventLoader(engine, OPTIONS);
  const put = (key: string, modRevision: number, lease: bigint): EtcdEvent => {
    const item = { key: Buffer.from(key), value: Buffer.from('v'), createRevision: 2, modRevision, version: 1, lease };
    const entry = encodeEtcdEvent(new ProtoWriter(), { kind: 'Put', sub: 0, item });
    return decodeEtcdEvent(entry);
  };
  await loader.load([put('lost', 2, -7n), put('kept', 3, -7n)]);
  await loader.load([put('kept', 4, 0n)]);
  assert.equal(await loader.detachFromGoneLeases(), 1);
  for (const revision of [2, 3]) {
    const event = decodeEvent({ revision, sub: 0 }, (await engine.get(historyKey(revision, 0)))!);
    assert.equal(event.item.lease, 0n);
  }
  assert.equal(decodeCurrent(Buffer.from('lost'), (await engine.get(currentKey(Buffer.from('lost'))))!).lease, 0n);
});

test('an event without a key advances the revision and creates no key', async () => {
  const engine = new MemoryEngine();
  const loader = new EventLoader(engine, OPTIONS);
  const nothing = Buffer.alloc(0);
  for (const modRevision of [1_000_000, 2_000_000]) {
    const item = { key: nothing, value: nothing, createRevision: 0, modRevision, version: 0, lease: 0n };
    await loader.load([{ kind: 'Put', sub: 0, item }]);
  }
  await loader.finish();
  assert.deepEqual([loader.lastRevision, loader.keyCount], [2_000_000, 0]);
  assert.equal(await engine.get(currentKey(nothing)), null);
});

test('new and recently changed keys need no lookup, and deferred rows stay within their limit', async ({ mock }) => {
  const engine = new MemoryEngine();
  const getMany = mock.method(engine, 'getMany');
  const loader = new EventLoader(engine, { ...OPTIONS, maxDeferredBytes: 10_000 });
  const put = (key: string): Promise<void> => {
    const modRevision = loader.lastRevision + 1;
    const item = {
      key: Buffer.from(key),
      value: Buffer.alloc(500),
      createRevision: 1,
      modRevision,
      version: 1,
      lease: 7n,
    };
    return loader.load([{ kind: 'Put', sub: 0, item }]);
  };
  for (let n = 0; n < 50; n += 1) await put('hot');
  assert.equal(engine.rows.length, 50, 'only history is written');
  for (let n = 0; n < 100; n += 1) await put(`key${n}`);
  assert.ok(engine.rows.some(({ key }) => key.equals(currentKey(Buffer.from('key79')))));
  await put('hot');
  assert.deepEqual(
    getMany.mock.calls.flatMap((call) => call.arguments[0].map(String)),
    ['khot'],
  );
  assert.equal(await loader.detachFromGoneLeases(), 101);
  assert.equal(engine.rows.length, 151 + 101, 'no attachment remains');
});

test('history and evicted rows are flushed to separate files', async ({ mock }) => {
  const engine = new MemoryEngine();
  const write = mock.method(engine, 'write');
  const files: string[][] = [];
  mock.method(engine, 'flush', async () => {
    const operations = write.mock.calls.flatMap((call) => call.arguments[0]);
    files.push(operations.map((each) => (each.kind === 'Put' && each.key[0] === HISTORY ? 'history' : 'other')));
    write.mock.resetCalls();
  });
  const loader = new EventLoader(engine, { ...OPTIONS, maxDeferredBytes: 0 });
  for (const modRevision of [2, 3]) {
    const key = Buffer.from(`key${modRevision}`);
    const item = { key, value: key, createRevision: modRevision, modRevision, version: 1, lease: 0n };
    await loader.load([{ kind: 'Put', sub: 0, item }]);
  }
  assert.deepEqual(files, [['history'], ['other'], ['history'], ['other']]);
});

function withoutValue(row: Row): Row {
  if (row.key[0] !== HISTORY) return row;
  const event = decodeEvent(positionOfHistory(row.key), row.value);
  return { key: row.key, value: encodeEvent({ ...event, item: { ...event.item, value: Buffer.alloc(0) } }) };
}
